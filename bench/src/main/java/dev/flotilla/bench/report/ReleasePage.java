package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.figure;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Renders the results of {@code bench/run release} as Markdown, for the documentation's benchmark
 * page and for the README's summary table.
 */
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
          Headline.besideValkey("Redis, SET", RedisRow.SET),
          Headline.besideValkey("Redis, GET from the cache", RedisRow.GET),
          Headline.besideValkey("Redis, GET beyond the cache", RedisRow.GET_UNCACHED),
          Headline.besideValkey("Redis, GET that may be 100 ms old", RedisRow.GET_STALE),
          Headline.besideValkey("Redis, a queue on a stream", RedisRow.STREAM),
          Headline.besideValkey("Redis, BullMQ's jobs", RedisRow.JOBS),
          Headline.besideEtcd("etcd's clients, put", ReleasePart.CLIENTS, Experiment.GRPC_PUTS),
          Headline.besideEtcd("etcd's clients, range", ReleasePart.CLIENTS, Experiment.GRPC_RANGES),
          Headline.besideEtcd(
              "transactions, transfers", ReleasePart.TRANSACTIONS, Experiment.TXN_TRANSFERS));

  String page() {
    if (runs.isEmpty()) {
      return NO_RESULTS + "\n";
    }
    MarkdownText text = new MarkdownText();
    text.paragraph(
        "`bench/run release` measured %s on %s. Servers and clients shared one machine with %s. Flotilla ran on %s, with `memory` at %s.",
        ofAllParts(conditions -> "commit `" + conditions.commit() + "`"),
        ofAllParts(StoredRun.Conditions::date),
        ofAllParts(StoredRun.Conditions::machine),
        ofAllParts(StoredRun.Conditions::java),
        ofAllParts(StoredRun.Conditions::memory));
    new TreeMap<>(runs).forEach((part, run) -> section(text, part, run));
    return text.toString();
  }

  private static void section(MarkdownText text, ReleasePart part, StoredRun run) {
    text.paragraph("## %s", part.heading);
    text.paragraph(
        "The command was `bench/run %s`, at `%s`.%s",
        String.join(" ", part.arguments()), run.conditions().commit(), rivals(run));
    // A failover has no throughput, so it is reported in a sentence instead of a table.
    TurnsPage.briefTables(text, run.with(Experiment.FAILOVER, List.of()));
    failover(text, run);
  }

  private static String rivals(StoredRun run) {
    List<String> programs =
        run.conditions().versions().entrySet().stream()
            .map(program -> program.getKey() + " " + program.getValue())
            .sorted()
            .toList();
    return programs.isEmpty() ? "" : " Beside it ran " + String.join(" and ", programs) + ".";
  }

  private static void failover(MarkdownText text, StoredRun run) {
    run.spread(Experiment.FAILOVER, Subject.FLOTILLA, Sample::seconds)
        .ifPresent(seconds ->
            text.paragraph(
                "After `kill -9` of a leader, its group writes again after %s s (median of %d kills; %s to %s s).",
                figure(seconds.median()),
                run.samples(Experiment.FAILOVER, Subject.FLOTILLA).count(),
                figure(seconds.lowest()),
                figure(seconds.highest())));
  }

  String readme() {
    if (runs.isEmpty()) {
      return NO_RESULTS + "\n";
    }
    MarkdownText text = new MarkdownText();
    text.paragraph(
        "`bench/run release` measured %s, with warm servers that take turns on one machine with %s and 64 requests in flight. The ratio is Flotilla's median divided by the rival's. The brackets give the ratios of the worst and the best round.",
        ofAllParts(conditions -> "commit `" + conditions.commit() + "`"),
        ofAllParts(conditions -> conditions.machine().replaceAll(" \\(.*", "")));
    text.table(2, "operations a second", "rival", "Flotilla", "the rival", "ratio");
    HEADLINES.forEach(headline -> row(text, headline));
    scaling(text);
    failover(text, run(ReleasePart.CLIENTS));
    return text.toString();
  }

  /**
   * Joins the distinct values of a property across all parts, so that the text reveals if a part
   * was measured later or under different conditions.
   */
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
    String name = headline.rival.title();
    String version =
        run(headline.part).conditions().versions().getOrDefault(name.toLowerCase(Locale.ROOT), "");
    text.row(
        headline.title,
        (name + " " + version).strip(),
        rate(ours),
        rate(theirs),
        ratio(ours, theirs));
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
    return Spread.ofMedians(turns, against, Sample::perSecond).map(Spread::text).orElse("–");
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
