package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.figure;
import static dev.flotilla.bench.report.MarkdownText.format;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes the results of {@code bench/run release}: their page, and the README's table. */
record ReleasePage(Map<ReleasePart, StoredRun> runs) {
  private static final String NO_RESULTS =
      "No results are stored. `bench/run release` measures them and writes them here.";

  private record Headline(
      String title, ReleasePart part, Experiment experiment, String variant, Subject rival) {
    static Headline besideEtcd(String title, ReleasePart part, Experiment experiment) {
      return new Headline(title, part, experiment, "", Subject.ETCD);
    }

    static Headline besideValkey(String title, RedisRow row) {
      return new Headline(title, ReleasePart.REDIS, row.experiment, row.title, Subject.VALKEY);
    }
  }

  private static final List<Headline> HEADLINES =
      List.of(
          Headline.besideEtcd("HTTP, writes", ReleasePart.CLIENTS, Experiment.HTTP_WRITES),
          Headline.besideEtcd("HTTP, reads", ReleasePart.CLIENTS, Experiment.HTTP_READS),
          Headline.besideValkey("Redis's clients, SET", RedisRow.SET),
          Headline.besideValkey("Redis's clients, GET", RedisRow.GET),
          Headline.besideValkey("BullMQ, jobs", RedisRow.JOBS),
          Headline.besideEtcd("etcd's clients, put", ReleasePart.CLIENTS, Experiment.GRPC_PUTS),
          Headline.besideEtcd("etcd's clients, range", ReleasePart.CLIENTS, Experiment.GRPC_RANGES),
          Headline.besideEtcd(
              "transactions, transfers", ReleasePart.TRANSACTIONS, Experiment.TXN_TRANSFERS));

  String page() {
    List<String> sections = new ArrayList<>();
    for (ReleasePart part : ReleasePart.values()) {
      StoredRun run = runs.get(part);
      if (run != null) {
        String method =
            format(
                "These are the results of `bench/run %s` with commit `%s`.%s",
                String.join(" ", part.arguments()), run.conditions().commit(), rivals(run));
        sections.add(TurnsPage.briefSection(run, part.heading, method));
      }
    }
    return sections.isEmpty() ? NO_RESULTS + "\n" : String.join("\n", sections);
  }

  private static String rivals(StoredRun run) {
    List<String> programs =
        run.conditions().versions().entrySet().stream()
            .map(program -> program.getKey() + " " + program.getValue())
            .sorted()
            .toList();
    return programs.isEmpty() ? "" : " Beside it ran " + String.join(" and ", programs) + ".";
  }

  String readme() {
    if (runs.isEmpty()) {
      return NO_RESULTS + "\n";
    }
    MarkdownText text = new MarkdownText();
    text.paragraph(
        "`bench/run release` measured %s. Warm servers and their clients share one machine with %s, and the system that waits is paused. 64 requests are in flight, values have 128 bytes, and both sides fsync each write on a majority. Figures are medians, and brackets hold the lowest and the highest round.",
        ofAllParts(conditions -> "commit `" + conditions.commit() + "`"),
        ofAllParts(conditions -> conditions.machine().replaceAll(" \\(.*", "")));
    text.table(2, "operations a second", "rival", "Flotilla", "the rival", "ratio");
    HEADLINES.forEach(headline -> row(text, headline));
    scaling(text);
    TargetsPage.failover(run(ReleasePart.CLIENTS)).ifPresent(line -> text.paragraph("%s", line));
    return text.toString();
  }

  /** A part that was repeated later must not pass for one of the same run. */
  private String ofAllParts(Function<StoredRun.Conditions, String> fact) {
    return runs.values().stream()
        .map(run -> fact.apply(run.conditions()))
        .distinct()
        .sorted()
        .collect(Collectors.joining(" and "));
  }

  private void row(MarkdownText text, Headline headline) {
    List<Sample> ours =
        turns(headline.part, headline.experiment, Subject.FLOTILLA, headline.variant);
    List<Sample> theirs =
        turns(headline.part, headline.experiment, headline.rival, headline.variant);
    text.row(headline.title, headline.rival.title(), rate(ours), rate(theirs), ratio(ours, theirs));
  }

  private void scaling(MarkdownText text) {
    if (!scalingTurns(1).isEmpty()) {
      text.paragraph(
          "With each node held to the same share of a core, three groups write %s times as fast as one, and six %s times.",
          ratio(scalingTurns(3), scalingTurns(1)), ratio(scalingTurns(6), scalingTurns(1)));
    }
  }

  private List<Sample> scalingTurns(int groups) {
    return turns(
        ReleasePart.SCALE, Experiment.SCALING, Subject.FLOTILLA, GrowthTurn.loadedGroups(groups));
  }

  private static String rate(List<Sample> turns) {
    if (turns.isEmpty()) {
      return "–";
    }
    boolean failed = turns.stream().anyMatch(turn -> turn.failures() > 0);
    return figure(Spread.of(turns, Sample::perSecond).median()) + (failed ? ", with failures" : "");
  }

  private static String ratio(List<Sample> turns, List<Sample> against) {
    return Spread.ofRatios(turns, against, Sample::perSecond).map(Spread::text).orElse("–");
  }

  private List<Sample> turns(
      ReleasePart part, Experiment experiment, Subject subject, String variant) {
    return run(part)
        .samples(experiment, subject)
        .filter(turn -> turn.variant().equals(variant))
        .toList();
  }

  private StoredRun run(ReleasePart part) {
    return runs.getOrDefault(part, StoredRun.NONE);
  }
}
