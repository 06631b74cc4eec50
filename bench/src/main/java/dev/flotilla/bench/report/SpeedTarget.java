package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.Subject.BASELINE;
import static dev.flotilla.bench.report.Subject.ETCD;
import static dev.flotilla.bench.report.Subject.FLOTILLA;
import static dev.flotilla.bench.report.Subject.LARGE_DATA;
import static dev.flotilla.bench.report.Subject.SINGLE_WRITES;
import static dev.flotilla.bench.report.Subject.SMALL_DATA;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;

/** The ratio that one subject should reach against another. */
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

  /** An open loop sets the rate, so its result is the latency. */
  private boolean isLatency() {
    return experiment == Experiment.OPEN_LOOP;
  }

  Optional<Spread> result(StoredRun run) {
    return run.ratio(
        experiment, subject, against, isLatency() ? Sample::p99Millis : Sample::perSecond);
  }

  String limitText() {
    return (isLatency() ? "≤ " : "≥ ")
        + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
  }

  /** A failed request has no latency and costs little, so a subject that has any misses. */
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
