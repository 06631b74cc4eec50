package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.Subject.BASELINE;
import static dev.flotilla.bench.report.Subject.ETCD;
import static dev.flotilla.bench.report.Subject.FLOTILLA;
import static dev.flotilla.bench.report.Subject.LARGE_DATA;
import static dev.flotilla.bench.report.Subject.SINGLE_KEY;
import static dev.flotilla.bench.report.Subject.SINGLE_WRITES;
import static dev.flotilla.bench.report.Subject.SMALL_DATA;
import static dev.flotilla.bench.report.Subject.TWO_GROUPS;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;

/**
 * A performance target: the ratio that one subject (a system or usage pattern) should reach
 * relative to another. In the titles, "form" means HTTP form posts, the "native stream" is the Java
 * client's gRPC stream, and {@code executeAll} and {@code transact} are that client's batch and
 * transaction methods. {@code BASELINE} is a fixed earlier commit of Flotilla. A {@link Spread} is
 * a ratio's median and range over repeated runs.
 *
 * @param against the subject whose result is the ratio's denominator
 * @param limit the minimum ratio of throughputs, or the maximum ratio of latencies
 */
record SpeedTarget(
    String title, Experiment experiment, Subject subject, Subject against, double limit) {

  static final List<SpeedTarget> ALL =
      List.of(
          new SpeedTarget(
              "random reads at 3 million keys, against 300,000",
              Experiment.SIZE_READS,
              LARGE_DATA,
              SMALL_DATA,
              0.7),
          new SpeedTarget(
              "random writes at 3 million keys, against 300,000",
              Experiment.SIZE_WRITES,
              LARGE_DATA,
              SMALL_DATA,
              0.8),
          new SpeedTarget(
              "loading by `/v1/kv:batch`, against single writes",
              Experiment.LOADING,
              Subject.HTTP_BATCHES,
              SINGLE_WRITES,
              4),
          new SpeedTarget(
              "loading by `executeAll`, against single writes",
              Experiment.LOADING,
              Subject.EXECUTE_ALL,
              SINGLE_WRITES,
              4),
          new SpeedTarget(
              "loading by `flotilla import`, against single writes",
              Experiment.LOADING,
              Subject.IMPORT,
              SINGLE_WRITES,
              4),
          new SpeedTarget(
              "writes with 128 groups, against one group",
              Experiment.GROUP_WRITES,
              Subject.MANY_GROUPS,
              Subject.ONE_GROUP,
              0.75),
          new SpeedTarget(
              "form writes, against etcd's JSON", Experiment.HTTP_WRITES, FLOTILLA, ETCD, 5),
          new SpeedTarget(
              "form reads, against etcd's JSON", Experiment.HTTP_READS, FLOTILLA, ETCD, 8),
          new SpeedTarget(
              "puts over etcd's gRPC, against etcd", Experiment.GRPC_PUTS, FLOTILLA, ETCD, 3.5),
          new SpeedTarget(
              "ranges over etcd's gRPC, against etcd", Experiment.GRPC_RANGES, FLOTILLA, ETCD, 4),
          new SpeedTarget(
              "p99 of writes at half of etcd's highest rate, against etcd's",
              Experiment.OPEN_LOOP,
              FLOTILLA,
              ETCD,
              0.5),
          new SpeedTarget(
              "creates through kube-apiserver, against etcd",
              Experiment.KUBERNETES,
              FLOTILLA,
              ETCD,
              1.2),
          new SpeedTarget(
              "writes over the native stream, against commit `1f050935`",
              Experiment.STREAM_WRITES,
              FLOTILLA,
              BASELINE,
              1.1),
          new SpeedTarget(
              "reads over the native stream, against commit `1f050935`",
              Experiment.STREAM_READS,
              FLOTILLA,
              BASELINE,
              1.1),
          new SpeedTarget(
              "writes in the first ten seconds after a start, against etcd",
              Experiment.FIRST_SECONDS,
              FLOTILLA,
              ETCD,
              0.9));

  static final List<SpeedTarget> TRANSACTIONS =
      List.of(
          new SpeedTarget(
              "two writes in one group, against single writes",
              Experiment.TXN_WRITES,
              Subject.ONE_GROUP,
              SINGLE_KEY,
              0.6),
          new SpeedTarget(
              "two writes in two groups, against single writes",
              Experiment.TXN_WRITES,
              TWO_GROUPS,
              SINGLE_KEY,
              0.25),
          new SpeedTarget(
              "p50 of two writes in one group, against a single write's",
              Experiment.TXN_LATENCY,
              Subject.ONE_GROUP,
              SINGLE_KEY,
              2.5),
          new SpeedTarget(
              "p50 of two writes in two groups, against a single write's",
              Experiment.TXN_LATENCY,
              TWO_GROUPS,
              SINGLE_KEY,
              2.5),
          new SpeedTarget(
              "snapshots of two groups, against single reads",
              Experiment.TXN_READS,
              TWO_GROUPS,
              SINGLE_KEY,
              0.2),
          new SpeedTarget(
              "transfers by `transact`, against etcd", Experiment.TXN_TRANSFERS, FLOTILLA, ETCD, 1),
          new SpeedTarget(
              "transfers by `transact`, against sharded MongoDB",
              Experiment.TXN_TRANSFERS,
              FLOTILLA,
              Subject.MONGODB,
              2),
          new SpeedTarget(
              "64 clients that add to pairs of ten accounts, against one",
              Experiment.TXN_CONTENTION,
              Subject.MANY_CLIENTS,
              Subject.ONE_CLIENT,
              1));

  static void table(MarkdownText text, List<SpeedTarget> targets, StoredRun run) {
    text.table(1, "what", "ratio", "target", "verdict");
    for (SpeedTarget target : targets) {
      text.row(
          target.title(),
          target.result(run).map(Spread::text).orElse("–"),
          target.limitText(),
          target.verdict(run));
    }
  }

  /**
   * Returns whether the target compares latency. Throughput is uninformative if an open loop fixes
   * it, or if there is only one client.
   */
  private boolean isLatency() {
    return experiment == Experiment.OPEN_LOOP || experiment == Experiment.TXN_LATENCY;
  }

  /**
   * Returns the ratio from a run's samples, each of which is one measurement of one subject under
   * the experiment's workload.
   */
  Optional<Spread> result(StoredRun run) {
    return run.ratio(
        experiment,
        subject,
        against,
        switch (experiment) {
          case OPEN_LOOP -> Sample::p99Millis;
          case TXN_LATENCY -> Sample::p50Millis;
          default -> Sample::perSecond;
        });
  }

  String limitText() {
    return (isLatency() ? "≤ " : "≥ ")
        + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
  }

  /**
   * Returns whether the target was met, as text. Any failed request counts as a miss, because
   * failures are cheap and have no recorded latency, which would flatter the result.
   */
  String verdict(StoredRun run) {
    Optional<Spread> result = result(run);
    if (result.isEmpty()) {
      return "not measured";
    }
    if (run.samples(experiment, subject).anyMatch(sample -> sample.failures() > 0)) {
      return "missed: requests failed";
    }
    double median = result.get().median();
    return (isLatency() ? median <= limit : median >= limit) ? "met" : "missed";
  }
}
