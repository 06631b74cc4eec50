package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.format;
import static dev.flotilla.bench.report.Subject.FLOTILLA;
import static dev.flotilla.bench.report.Subject.KVROCKS;
import static dev.flotilla.bench.report.Subject.VALKEY;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/**
 * Renders Markdown tables that compare the results of {@code bench/run redis} with their
 * performance targets. A {@link RedisRow} is a workload, and a {@link Subject} is a measured
 * system. A {@link Sample} is the result of one measurement: its variant names the workload, and
 * its details are additional metrics. A {@link Spread} is a metric's median and range over the
 * samples.
 */
public final class RedisPage {
  private static final boolean AT_LEAST = true;
  private static final boolean AT_MOST = false;

  private final StoredRun run;
  private final MarkdownText text = new MarkdownText();

  private RedisPage(StoredRun run) {
    this.run = run;
  }

  public static String targets(StoredRun run) {
    RedisPage page = new RedisPage(run);
    page.text.paragraph("### Targets");
    page.text.table(1, "what", "result", "target", "verdict");
    page.addThroughputRows();
    page.addQueueRows();
    page.addFailoverTable();
    new TreeMap<>(run.conditions().versions())
        .forEach((name, version) -> page.text.paragraph("The version of %s is %s.", name, version));
    return page.text.toString();
  }

  private void addThroughputRows() {
    addThroughputRow("SET, against HTTP's writes", RedisRow.SET, RedisRow.HTTP_SET, 1);
    addThroughputRow("SET, against Valkey", RedisRow.SET, VALKEY, 1.2);
    addThroughputRow("SET in pipelines of 16, against Valkey", RedisRow.PIPELINE, VALKEY, 0.8);
    addThroughputRow("HSET on random keys, against Valkey", RedisRow.HSET, VALKEY, 0.9);
    addThroughputRow("MULTI of two keys, against Valkey", RedisRow.MULTI, VALKEY, 0.6);
    addThroughputRow("ZADD in a large sorted set, against Valkey", RedisRow.ZADD, VALKEY, 0.45);
    addThroughputRow("SET, against Kvrocks", RedisRow.SET, KVROCKS, 0.8);
    addThroughputRow("GET, against HTTP's reads", RedisRow.GET, RedisRow.HTTP_GET, 1);
    addThroughputRow("GET, against Valkey", RedisRow.GET, VALKEY, 0.6);
    addThroughputRow("GET, against Kvrocks", RedisRow.GET, KVROCKS, 0.5);
    addThroughputRow("GET in pipelines of 16, against Valkey", RedisRow.GET_PIPELINE, VALKEY, 0.6);
    addThroughputRow(
        "GET of ten times the cached keys, against Valkey", RedisRow.GET_UNCACHED, VALKEY, 0.4);
    addThroughputRow(
        "GET at the port for stale reads, against Valkey", RedisRow.GET_STALE, VALKEY, 0.9);
    addThroughputRow("the same one at a time", RedisRow.GET_STALE_ALONE, VALKEY, 0.9);
    addThroughputRow("HSET on random keys, against SET", RedisRow.HSET, RedisRow.SET, 0.85);
    addThroughputRow("SET in pipelines of 16, against SET", RedisRow.PIPELINE, RedisRow.SET, 3);
    addThroughputRow("INCR on one key, against SET", RedisRow.INCR, RedisRow.SET, 1.5);
    addThroughputRow("LPUSH on one key, against SET", RedisRow.LPUSH, RedisRow.SET, 1.5);
    addThroughputRow(
        "INCR through two balancers, against SET", RedisRow.INCR_TWO, RedisRow.SET, 0.75);
    addThroughputRow(
        "INCR through two balancers, against one", RedisRow.INCR_TWO, RedisRow.INCR, 0.5);
    addThroughputRow(
        "LPUSH through two balancers, against SET", RedisRow.LPUSH_TWO, RedisRow.SET, 0.75);
    addThroughputRow(
        "LPUSH through two balancers, against one", RedisRow.LPUSH_TWO, RedisRow.LPUSH, 0.5);
    addThroughputRow("ZADD in a large sorted set, against SET", RedisRow.ZADD, RedisRow.SET, 0.35);
    addAbsoluteRow("BullMQ jobs per second", RedisRow.JOBS, Sample::perSecond, AT_LEAST, 1_000);
    addThroughputRow("BullMQ jobs, against Valkey", RedisRow.JOBS, VALKEY, 0.6);
    addThroughputRow("entries of a consumer group, against Valkey", RedisRow.STREAM, VALKEY, 0.5);
    addThroughputRow(
        "the same with many pending entries, against none",
        RedisRow.STREAM_PENDING,
        RedisRow.STREAM,
        0.7);
  }

  /**
   * Adds the queue targets. {@code WAKING} is the wake-up of a worker in BLPOP, and its baseline
   * {@code COMMIT} is a single SET. An old queue is a list through which many elements have passed.
   */
  private void addQueueRows() {
    addCostRow(
        "p50 from sending a push to the worker, against a SET's",
        RedisRow.WAKING,
        RedisRow.COMMIT,
        Sample::p50Millis,
        2);
    addCostRow(
        "p50 from the push's reply to the worker, against a SET's",
        RedisRow.WAKING,
        RedisRow.COMMIT,
        sample -> sample.details().getOrDefault(RedisRow.P50_AFTER_PUSH_REPLY, sample.p50Millis()),
        2);
    addCostRow(
        "p50 of a pop from an old queue, against a new one",
        RedisRow.OLD_QUEUE,
        RedisRow.NEW_QUEUE,
        Sample::p50Millis,
        1.5);
    addAbsoluteRow(
        "disk space that the old queue keeps, in % of what was pushed",
        RedisRow.DISK, sample -> sample.detail(RedisRow.RETAINED_PERCENT), AT_MOST, 10);
    addCostRow(
        "CPU time of a write among ten times the elements",
        RedisRow.LARGE,
        RedisRow.SMALL,
        Sample::cpuMicros,
        2);
    for (RedisRow row : List.of(RedisRow.BLOCKED, RedisRow.BLOCKED_CONSUMERS)) {
      addAbsoluteRow(
          row.title + ", in % of a core",
          row,
          sample ->
              sample.detail(RedisRow.CPU_WITH_WORKERS)
                  - sample.detail(RedisRow.CPU_WITHOUT_WORKERS),
          AT_MOST,
          2);
    }
  }

  /**
   * Adds the writes lost when the leader is killed, with its followers running ({@code KILL}) or
   * suspended ({@code STALL}).
   */
  private void addFailoverTable() {
    if (run.byRowLabel(Experiment.REDIS_FAILOVER).isEmpty()) {
      return;
    }
    text.table(2, "failover", "system", "acknowledged writes", "lost", "target", "verdict");
    for (RedisRow row : List.of(RedisRow.KILL, RedisRow.STALL)) {
      for (Subject subject : List.of(FLOTILLA, VALKEY)) {
        for (Sample sample : samples(row, subject)) {
          double lost = sample.detail(RedisRow.LOST);
          boolean isFlotilla = subject == FLOTILLA;
          text.row(
              row.title,
              isFlotilla ? "Flotilla" : "Valkey without `WAITAOF`",
              format("%,.0f", sample.detail(RedisRow.ACKNOWLEDGED)),
              format("%,.0f", lost),
              isFlotilla ? "0" : "–",
              !isFlotilla ? "–" : lost == 0 ? "met" : "missed");
        }
      }
    }
  }

  private void addThroughputRow(String title, RedisRow row, RedisRow baseline, double limit) {
    addRatioRow(title, row, samples(baseline, FLOTILLA), Sample::perSecond, AT_LEAST, limit);
  }

  private void addThroughputRow(String title, RedisRow row, Subject competitor, double limit) {
    addRatioRow(title, row, samples(row, competitor), Sample::perSecond, AT_LEAST, limit);
  }

  private void addCostRow(
      String title,
      RedisRow row,
      RedisRow baseline,
      ToDoubleFunction<Sample> metric,
      double limit) {
    addRatioRow(title, row, samples(baseline, FLOTILLA), metric, AT_MOST, limit);
  }

  /**
   * Adds a row for a ratio. The verdict is unknown if the baseline had failed requests, because
   * failures make the baseline look slower.
   */
  private void addRatioRow(
      String title,
      RedisRow row,
      List<Sample> baseline,
      ToDoubleFunction<Sample> metric,
      boolean isMinimum,
      double limit) {
    Optional<Spread> result = Spread.ofRatios(samples(row, FLOTILLA), baseline, metric);
    String verdict =
        result.isPresent() && hasFailures(baseline)
            ? "unknown: the other's requests failed"
            : verdict(row, result, isMinimum, limit);
    addRow(title, result, isMinimum, limit, verdict);
  }

  private void addAbsoluteRow(
      String title,
      RedisRow row,
      ToDoubleFunction<Sample> metric,
      boolean isMinimum,
      double limit) {
    Optional<Spread> result = Spread.of(samples(row, FLOTILLA).stream().mapToDouble(metric));
    addRow(title, result, isMinimum, limit, verdict(row, result, isMinimum, limit));
  }

  private void addRow(
      String title, Optional<Spread> result, boolean isMinimum, double limit, String verdict) {
    text.row(
        title,
        result.map(Spread::text).orElse("–"),
        (isMinimum ? "≥ " : "≤ ") + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString(),
        verdict);
  }

  private String verdict(RedisRow row, Optional<Spread> result, boolean isMinimum, double limit) {
    if (result.isEmpty()) {
      return "not measured";
    }
    if (hasFailures(samples(row, FLOTILLA))) {
      return "missed: requests failed";
    }
    double median = result.get().median();
    return (isMinimum ? median >= limit : median <= limit) ? "met" : "missed";
  }

  private static boolean hasFailures(List<Sample> samples) {
    return samples.stream().anyMatch(sample -> sample.failures() > 0);
  }

  private List<Sample> samples(RedisRow row, Subject subject) {
    return run.samples(row.experiment, subject)
        .filter(sample -> sample.variant().equals(row.title))
        .toList();
  }
}
