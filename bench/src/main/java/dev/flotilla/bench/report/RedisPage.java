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
 * performance targets.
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
    page.rates();
    page.queues();
    page.failovers();
    new TreeMap<>(run.conditions().versions())
        .forEach((name, version) -> page.text.paragraph("The version of %s is %s.", name, version));
    return page.text.toString();
  }

  private void rates() {
    rate("SET, against HTTP's writes", RedisRow.SET, RedisRow.HTTP_SET, 1);
    rate("SET, against Valkey", RedisRow.SET, VALKEY, 1.2);
    rate("SET in pipelines of 16, against Valkey", RedisRow.PIPELINE, VALKEY, 0.8);
    rate("HSET on random keys, against Valkey", RedisRow.HSET, VALKEY, 0.9);
    rate("MULTI of two keys, against Valkey", RedisRow.MULTI, VALKEY, 0.6);
    rate("ZADD in a large sorted set, against Valkey", RedisRow.ZADD, VALKEY, 0.45);
    rate("SET, against Kvrocks", RedisRow.SET, KVROCKS, 0.8);
    rate("GET, against HTTP's reads", RedisRow.GET, RedisRow.HTTP_GET, 1);
    rate("GET, against Valkey", RedisRow.GET, VALKEY, 0.6);
    rate("GET, against Kvrocks", RedisRow.GET, KVROCKS, 0.5);
    rate("GET in pipelines of 16, against Valkey", RedisRow.GET_PIPELINE, VALKEY, 0.6);
    rate("GET of ten times the cached keys, against Valkey", RedisRow.GET_UNCACHED, VALKEY, 0.4);
    rate("GET at the second port, against Valkey", RedisRow.GET_STALE, VALKEY, 0.9);
    rate("the same one at a time", RedisRow.GET_STALE_ALONE, VALKEY, 0.9);
    rate("HSET on random keys, against SET", RedisRow.HSET, RedisRow.SET, 0.85);
    rate("SET in pipelines of 16, against SET", RedisRow.PIPELINE, RedisRow.SET, 3);
    rate("INCR on one key, against SET", RedisRow.INCR, RedisRow.SET, 1.5);
    rate("LPUSH on one key, against SET", RedisRow.LPUSH, RedisRow.SET, 1.5);
    rate("INCR through two balancers, against SET", RedisRow.INCR_TWO, RedisRow.SET, 0.75);
    rate("INCR through two balancers, against one", RedisRow.INCR_TWO, RedisRow.INCR, 0.5);
    rate("LPUSH through two balancers, against SET", RedisRow.LPUSH_TWO, RedisRow.SET, 0.75);
    rate("LPUSH through two balancers, against one", RedisRow.LPUSH_TWO, RedisRow.LPUSH, 0.5);
    rate("ZADD in a large sorted set, against SET", RedisRow.ZADD, RedisRow.SET, 0.35);
    figure("BullMQ's jobs a second", RedisRow.JOBS, Sample::perSecond, AT_LEAST, 1_000);
    rate("BullMQ's jobs, against Valkey", RedisRow.JOBS, VALKEY, 0.6);
    rate("entries of a consumer group, against Valkey", RedisRow.STREAM, VALKEY, 0.5);
    rate(
        "the same with many pending entries, against none",
        RedisRow.STREAM_PENDING,
        RedisRow.STREAM,
        0.7);
  }

  private void queues() {
    cost(
        "p50 from sending a push to the worker, against a SET's",
        RedisRow.WAKING,
        RedisRow.COMMIT,
        Sample::p50Millis,
        2);
    cost(
        "p50 from the push's reply to the worker, against a SET's",
        RedisRow.WAKING,
        RedisRow.COMMIT,
        sample -> sample.details().getOrDefault(RedisRow.AFTER_REPLY, sample.p50Millis()),
        2);
    cost(
        "p50 of a pop from an old queue, against a new one",
        RedisRow.OLD_QUEUE,
        RedisRow.NEW_QUEUE,
        Sample::p50Millis,
        1.5);
    figure(
        "disk space that the old queue keeps, in % of what was pushed",
        RedisRow.DISK, sample -> sample.detail(RedisRow.KEPT), AT_MOST, 10);
    cost(
        "processor time of a write among ten times the elements",
        RedisRow.LARGE,
        RedisRow.SMALL,
        Sample::cpuMicros,
        2);
    for (RedisRow row : List.of(RedisRow.BLOCKED, RedisRow.BLOCKED_CONSUMERS)) {
      figure(
          row.title + ", in % of a core",
          row,
          sample -> sample.detail(RedisRow.WITH_WORKERS) - sample.detail(RedisRow.WITHOUT_WORKERS),
          AT_MOST,
          2);
    }
  }

  private void failovers() {
    if (run.byEntrant(Experiment.REDIS_FAILOVER).isEmpty()) {
      return;
    }
    text.table(2, "failover", "system", "acknowledged writes", "lost", "target", "verdict");
    for (RedisRow row : List.of(RedisRow.KILL, RedisRow.STALL)) {
      for (Subject subject : List.of(FLOTILLA, VALKEY)) {
        for (Sample sample : turns(row, subject)) {
          double lost = sample.detail(RedisRow.LOST);
          boolean isOurs = subject == FLOTILLA;
          text.row(
              row.title,
              isOurs ? "Flotilla" : "Valkey without `WAITAOF`",
              format("%,.0f", sample.detail(RedisRow.ACKNOWLEDGED)),
              format("%,.0f", lost),
              isOurs ? "0" : "–",
              !isOurs ? "–" : lost == 0 ? "met" : "missed");
        }
      }
    }
  }

  private void rate(String title, RedisRow row, RedisRow against, double limit) {
    ratio(title, row, turns(against, FLOTILLA), Sample::perSecond, AT_LEAST, limit);
  }

  private void rate(String title, RedisRow row, Subject rival, double limit) {
    ratio(title, row, turns(row, rival), Sample::perSecond, AT_LEAST, limit);
  }

  private void cost(
      String title, RedisRow row, RedisRow against, ToDoubleFunction<Sample> figure, double limit) {
    ratio(title, row, turns(against, FLOTILLA), figure, AT_MOST, limit);
  }

  /**
   * Adds a row for a ratio. The verdict is unknown if the baseline had failed requests, because
   * failures make the baseline look slower.
   */
  private void ratio(
      String title,
      RedisRow row,
      List<Sample> against,
      ToDoubleFunction<Sample> figure,
      boolean isMinimum,
      double limit) {
    Optional<Spread> result = Spread.ofRatios(turns(row, FLOTILLA), against, figure);
    String verdict =
        result.isPresent() && hasFailures(against)
            ? "unknown: the other's requests failed"
            : verdict(row, result, isMinimum, limit);
    row(title, result, isMinimum, limit, verdict);
  }

  private void figure(
      String title,
      RedisRow row,
      ToDoubleFunction<Sample> figure,
      boolean isMinimum,
      double limit) {
    Optional<Spread> result = Spread.of(turns(row, FLOTILLA).stream().mapToDouble(figure));
    row(title, result, isMinimum, limit, verdict(row, result, isMinimum, limit));
  }

  private void row(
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
    if (hasFailures(turns(row, FLOTILLA))) {
      return "missed: requests failed";
    }
    double median = result.get().median();
    return (isMinimum ? median >= limit : median <= limit) ? "met" : "missed";
  }

  private static boolean hasFailures(List<Sample> turns) {
    return turns.stream().anyMatch(sample -> sample.failures() > 0);
  }

  private List<Sample> turns(RedisRow row, Subject subject) {
    return run.samples(row.experiment, subject)
        .filter(sample -> sample.variant().equals(row.title))
        .toList();
  }
}
