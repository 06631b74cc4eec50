package dev.flotilla.bench;

import dev.flotilla.bench.driver.OperationFailure;
import dev.flotilla.bench.load.LoadResult;
import dev.flotilla.bench.load.Stats;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * The results of {@code flotilla bench run}. Fields may be added to the JSON form, but existing
 * fields must not change.
 *
 * <p>{@code format} is 2, and {@code rows} are in the order of measurement. With {@code
 * --utilization}, each row is followed by an open-loop row at that fraction of its throughput, and
 * {@code pace} and {@code rate} describe the first of the two. A row's {@code operations}, {@code
 * perSecond} (the count in each second) and {@code latencyMicros} count successes only. {@code
 * operationsByGroup} uses group 0 if the protocol does not report the group. {@code failures} are
 * grouped by {@code code}, with the {@code outcome} {@code NOT_APPLIED}, {@code UNKNOWN} or {@code
 * WRONG} (an incorrect response). {@code conflicts} are conditional writes that lost a race, and
 * {@code reconnects} includes those during loading and warm-up.
 *
 * @param target the balancer's host:port, or the cluster's id
 * @param pace the arrival process: {@code closed} (closed loop), {@code fixed} or {@code poisson}
 * @param rate the operations scheduled per second, or 0 in a closed loop
 * @param measureSeconds the requested duration of each row, whose {@code measuredSeconds} is the
 *     actual duration
 */
record RunReport(
    int format,
    String protocol,
    String target,
    boolean separateConnections,
    String pace,
    double rate,
    int threads,
    int keys,
    int valueBytes,
    long seed,
    double warmupSeconds,
    double measureSeconds,
    List<Row> rows) {

  /**
   * The results of one workload with a given number of clients.
   *
   * @param distribution how keys are chosen, such as uniform or zipfian
   */
  record Row(
      String workload,
      String distribution,
      int clients,
      double measuredSeconds,
      long operations,
      long operationsPerSecond,
      Percentiles latencyMicros,
      Map<String, Kind> kinds,
      List<Long> perSecond,
      Map<Integer, Long> operationsByGroup,
      long failed,
      List<Failures> failures,
      long conflicts,
      OpenLoop openLoop,
      long reconnects,
      double clientCpuMicrosPerOperation,
      double clientCpuCores) {

    static Row of(String workload, String distribution, int clients, LoadResult result) {
      Stats stats = result.stats();
      Map<String, Kind> kinds = new LinkedHashMap<>();
      stats
          .latenciesByKind()
          .forEach((kind, latencies) ->
              kinds.put(
                  kind.name().toLowerCase(Locale.ROOT),
                  new Kind(latencies.getTotalCount(), Percentiles.of(latencies))));
      long operations = stats.successes();
      return new Row(
          workload,
          distribution,
          clients,
          result.measuredNanos() / 1e9,
          operations,
          Math.round(operations * 1e9 / result.measuredNanos()),
          Percentiles.of(stats.latencies()),
          kinds,
          result.perSecond(),
          stats.successesByGroup(),
          stats.failureCount(),
          Failures.of(stats.failures()),
          stats.conflicts(),
          new OpenLoop(stats.scheduled(), stats.dropped(), stats.backlogSize()),
          result.reconnects(),
          rounded(result.clientCpuNanos() / 1e3 / Math.max(1, operations), 10),
          rounded((double) result.clientCpuNanos() / result.measuredNanos(), 100));
    }

    /** Returns whether at least one operation succeeded and none failed. */
    boolean isClean() {
      return operations > 0 && failed == 0;
    }
  }

  /** The results for one kind of operation, such as reads. */
  record Kind(long operations, Percentiles latencyMicros) {}

  /** The number of failures with one error code, with the first failure as a sample. */
  record Failures(String code, String outcome, long count, String sample) {
    static List<Failures> of(Map<String, Stats.Failures> byCode) {
      return byCode.entrySet().stream()
          .map(failed -> {
            OperationFailure first = failed.getValue().first();
            long count = failed.getValue().count();
            return new Failures(failed.getKey(), first.effect().name(), count, first.sample());
          })
          .toList();
    }
  }

  /**
   * The numbers of open-loop operations that were scheduled, were dropped because the backlog was
   * full, and were still queued at the end.
   */
  record OpenLoop(long due, long notStarted, long waitingAtEnd) {}

  /** Latencies in microseconds. */
  record Percentiles(
      double min,
      double mean,
      double p50,
      double p90,
      double p99,
      double p999,
      double p9999,
      double max) {

    static Percentiles of(Histogram nanos) {
      return new Percentiles(
          micros(nanos.getTotalCount() == 0 ? 0 : nanos.getMinValue()),
          micros(Math.round(nanos.getMean())),
          micros(nanos.getValueAtPercentile(50)),
          micros(nanos.getValueAtPercentile(90)),
          micros(nanos.getValueAtPercentile(99)),
          micros(nanos.getValueAtPercentile(99.9)),
          micros(nanos.getValueAtPercentile(99.99)),
          micros(nanos.getMaxValue()));
    }

    private static double micros(long nanos) {
      return rounded(nanos / 1e3, 10);
    }
  }

  private static double rounded(double value, int scale) {
    return (double) Math.round(value * scale) / scale;
  }
}
