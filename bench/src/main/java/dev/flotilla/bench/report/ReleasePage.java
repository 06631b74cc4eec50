package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.formatNumber;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Renders the results of {@code bench/run release} as Markdown, for the manual's benchmark page and
 * for the README. A {@link ReleasePart part} without stored results appears in neither.
 */
record ReleasePage(Map<ReleasePart, StoredRun> runs) {
  private static final String NO_RESULTS =
      "No results are stored. `bench/run release` measures them and writes them here.";

  private record SummaryRow(
      String title, ReleasePart part, Experiment experiment, String variant, Subject competitor) {
    static SummaryRow versusEtcd(String title, ReleasePart part, Experiment experiment) {
      return new SummaryRow(title, part, experiment, "", Subject.ETCD);
    }

    static SummaryRow versusKvrocks(String title, Experiment experiment) {
      return new SummaryRow(title, ReleasePart.BEYOND, experiment, "", Subject.KVROCKS);
    }

    static SummaryRow versusValkey(String title, RedisRow row) {
      return new SummaryRow(title, ReleasePart.REDIS, row.experiment, row.title, Subject.VALKEY);
    }
  }

  private static final List<SummaryRow> SUMMARY_ROWS =
      List.of(
          SummaryRow.versusEtcd("HTTP, writes", ReleasePart.CLIENTS, Experiment.HTTP_WRITES),
          SummaryRow.versusEtcd("HTTP, reads", ReleasePart.CLIENTS, Experiment.HTTP_READS),
          SummaryRow.versusValkey("Redis, SET", RedisRow.SET),
          SummaryRow.versusValkey("Redis, SET in pipelines", RedisRow.PIPELINE),
          SummaryRow.versusValkey("Redis, MULTI of two keys", RedisRow.MULTI),
          SummaryRow.versusValkey("Redis, ZADD in a large sorted set", RedisRow.ZADD),
          SummaryRow.versusValkey("Redis, GET from the cache", RedisRow.GET),
          SummaryRow.versusValkey("Redis, GET beyond the cache", RedisRow.GET_UNCACHED),
          SummaryRow.versusValkey("Redis, GET that may be 100 ms old", RedisRow.GET_STALE),
          SummaryRow.versusValkey("Redis, a queue on a stream", RedisRow.STREAM),
          SummaryRow.versusValkey("Redis, BullMQ jobs", RedisRow.JOBS),
          SummaryRow.versusKvrocks("Redis, GET of data beyond memory", Experiment.SIZE_READS),
          SummaryRow.versusKvrocks("Redis, SET of data beyond memory", Experiment.SIZE_WRITES),
          SummaryRow.versusEtcd("etcd clients, put", ReleasePart.CLIENTS, Experiment.GRPC_PUTS),
          SummaryRow.versusEtcd("etcd clients, range", ReleasePart.CLIENTS, Experiment.GRPC_RANGES),
          SummaryRow.versusEtcd(
              "transactions, transfers", ReleasePart.TRANSACTIONS, Experiment.TXN_TRANSFERS));

  String page() {
    if (runs.isEmpty()) {
      return NO_RESULTS + "\n";
    }
    MarkdownText text = new MarkdownText();
    text.paragraph(
        "`bench/run release` measured %s on %s. Servers and clients shared one machine with %s. Flotilla ran on %s.",
        joinDistinct(conditions -> "commit `" + conditions.commit() + "`"),
        joinDistinct(StoredRun.Conditions::date),
        joinDistinct(StoredRun.Conditions::machine),
        joinDistinct(StoredRun.Conditions::java));
    new TreeMap<>(runs).forEach((part, run) -> section(text, part, run));
    return text.toString();
  }

  private static void section(MarkdownText text, ReleasePart part, StoredRun run) {
    text.paragraph("## %s", part.heading);
    text.paragraph(
        "The command was `bench/run %s`, at `%s`, with `memory` at %s.%s",
        String.join(" ", part.arguments()),
        run.conditions().commit(),
        run.conditions().memory(),
        competitorVersions(run));
    switch (part) {
      case BYSTANDER -> BystanderPage.briefTable(text, run);
      case SCALE -> ScalePage.briefTables(text, run);
      default -> {
        // A failover has no throughput, so it is reported in a sentence instead of a table.
        SampleTables.briefTables(text, run.withSamplesReplaced(Experiment.FAILOVER, List.of()));
        failover(text, run);
      }
    }
  }

  private static String competitorVersions(StoredRun run) {
    List<String> programs =
        run.conditions().versions().entrySet().stream()
            .map(program -> program.getKey() + " " + program.getValue())
            .sorted()
            .toList();
    return programs.isEmpty()
        ? ""
        : " Flotilla was compared with " + String.join(" and ", programs) + ".";
  }

  private static void failover(MarkdownText text, StoredRun run) {
    run.spread(Experiment.FAILOVER, Subject.FLOTILLA, Sample::seconds)
        .ifPresent(seconds ->
            text.paragraph(
                "After `kill -9` of a leader, its group accepts writes again after %s s (median of %d kills; %s to %s s).",
                formatNumber(seconds.median()),
                run.samples(Experiment.FAILOVER, Subject.FLOTILLA).count(),
                formatNumber(seconds.lowest()),
                formatNumber(seconds.highest())));
  }

  String readme() {
    if (runs.isEmpty()) {
      return NO_RESULTS + "\n";
    }
    MarkdownText text = new MarkdownText();
    text.paragraph(
        "`bench/run release` measured %s, with warm servers that run alternately on one machine with %s and 64 requests in flight. The ratio is Flotilla's median divided by the other system's. The brackets give the ratios of the worst and the best round.",
        joinDistinct(conditions -> "commit `" + conditions.commit() + "`"),
        joinDistinct(conditions -> conditions.machine().replaceAll(" \\(.*", "")));
    text.table(2, "operations per second", "compared with", "Flotilla", "other system", "ratio");
    SUMMARY_ROWS.stream()
        .filter(summary -> runs.containsKey(summary.part))
        .forEach(summary -> row(text, summary));

    BystanderPage.sentence(text, run(ReleasePart.BYSTANDER), link(ReleasePart.BYSTANDER));
    ScalePage.sentence(text, run(ReleasePart.SCALE), link(ReleasePart.SCALE));
    failover(text, run(ReleasePart.CLIENTS));
    lostWrites(text);
    return text.toString();
  }

  private static String link(ReleasePart part) {
    return ResultFiles.PAGE + "#" + part.anchor();
  }

  private void lostWrites(MarkdownText text) {
    int runs = failovers(RedisRow.STALL, Subject.FLOTILLA).size();
    if (runs == 0) {
      return;
    }
    List<Sample> kills = new ArrayList<>(failovers(RedisRow.KILL, Subject.FLOTILLA));
    kills.addAll(failovers(RedisRow.KILL, Subject.VALKEY));
    String withoutPause =
        total(kills, RedisRow.LOST) == 0 ? "none were lost" : losses(RedisRow.KILL);
    text.paragraph(
        "In %s of a [failover](%s), both followers were paused for two seconds under load, and then the leader was killed. **%s.** %s",
        Rounds.runs(runs),
        link(ReleasePart.REDIS),
        losses(RedisRow.STALL),
        kills.isEmpty() ? "" : "Without the pause, " + withoutPause + ".");
  }

  /** Returns a clause for each system that was measured with the fault. */
  private String losses(RedisRow fault) {
    List<String> clauses = new ArrayList<>();
    for (Subject system : List.of(Subject.FLOTILLA, Subject.VALKEY)) {
      List<Sample> samples = failovers(fault, system);
      if (!samples.isEmpty()) {
        long lost = total(samples, RedisRow.LOST);
        clauses.add(
            MarkdownText.format(
                "%s%s lost %s of %,d acknowledged writes",
                system.title(),
                system == Subject.VALKEY ? ", replicating asynchronously without WAITAOF," : "",
                lost == 0 ? "none" : MarkdownText.format("%,d", lost),
                total(samples, RedisRow.ACKNOWLEDGED)));
      }
    }
    return String.join("; ", clauses);
  }

  private List<Sample> failovers(RedisRow fault, Subject system) {
    return samples(ReleasePart.REDIS, fault.experiment, system, fault.title);
  }

  private static long total(List<Sample> samples, String detail) {
    return samples.stream().mapToLong(sample -> Math.round(sample.detail(detail))).sum();
  }

  /**
   * Joins the distinct values of a property across all parts, so that the text reveals if a part
   * was measured later or under different conditions.
   */
  private String joinDistinct(Function<StoredRun.Conditions, String> property) {
    return runs.values().stream()
        .map(run -> property.apply(run.conditions()))
        .distinct()
        .sorted()
        .collect(Collectors.joining(" and "));
  }

  private void row(MarkdownText text, SummaryRow summary) {
    List<Sample> ours =
        samples(summary.part, summary.experiment, Subject.FLOTILLA, summary.variant);
    List<Sample> theirs =
        samples(summary.part, summary.experiment, summary.competitor, summary.variant);
    String name = summary.competitor.title();
    String version =
        run(summary.part).conditions().versions().getOrDefault(name.toLowerCase(Locale.ROOT), "");
    text.row(
        summary.title,
        (name + " " + version).strip(),
        rate(ours),
        rate(theirs),
        ratio(ours, theirs));
  }

  private static String rate(List<Sample> samples) {
    if (samples.isEmpty()) {
      return "–";
    }
    boolean failed = samples.stream().anyMatch(sample -> sample.failures() > 0);
    return formatNumber(Spread.of(samples, Sample::perSecond).median())
        + (failed ? ", with failures" : "");
  }

  /**
   * Formats the ratio of the two median rates, with the range of the per-round ratios. A round
   * measures each system once.
   */
  private static String ratio(List<Sample> samples, List<Sample> baseline) {
    return Spread.ofMedians(samples, baseline, Sample::perSecond).map(Spread::text).orElse("–");
  }

  private List<Sample> samples(
      ReleasePart part, Experiment experiment, Subject subject, String variant) {
    return run(part)
        .samples(experiment, subject)
        .filter(sample -> sample.variant().equals(variant))
        .toList();
  }

  private StoredRun run(ReleasePart part) {
    return runs.getOrDefault(part, StoredRun.NONE);
  }
}
