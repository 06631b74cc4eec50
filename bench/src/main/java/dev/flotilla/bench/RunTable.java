package dev.flotilla.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the results of {@code flotilla bench run} as a text table, with one line per workload and
 * client count, plus detail lines.
 */
final class RunTable {

  private RunTable() {}

  /**
   * Formats the run's settings and the column headers. The pace is an open loop's arrival process:
   * fixed or Poisson.
   */
  static String header(RunReport run) {
    return format(
        """
        %s at %s%s, %,d keys, %,d-byte values, %s, %d thread%s, %.0f s after %.0f s of warm-up
        workload  keys      clients      ops/s    p50 ms       p90       p99     p99.9    p99.99       max   failed   cpu us
        """,
        run.protocol(),
        run.target(),
        run.separateConnections() ? " over separate connections" : "",
        run.keys(),
        run.valueBytes(),
        run.rate() > 0
            ? format("%,.0f operations due a second (%s)", run.rate(), run.pace())
            : "closed loop",
        run.threads(),
        run.threads() == 1 ? "" : "s",
        run.measureSeconds(),
        run.warmupSeconds());
  }

  /**
   * Formats one result. Its kinds are operation types, such as reads and writes. Operations are
   * "due" once an open loop has scheduled them.
   */
  static String row(RunReport.Row row) {
    List<String> lines = new ArrayList<>();
    lines.add(
        format(
            "%-10s%-9s%,8d%,11d%s%,9d%9.1f",
            row.workload(),
            row.distribution(),
            row.clients(),
            row.operationsPerSecond(),
            latencies(row.latencyMicros()),
            row.failed(),
            row.clientCpuMicrosPerOperation()));
    if (row.kinds().size() > 1) {
      row.kinds()
          .forEach((name, kind) -> {
            double perSecond = kind.operations() / row.measuredSeconds();
            lines.add(format("%-25s%,11.0f%s", name, perSecond, latencies(kind.latencyMicros())));
          });
    }
    RunReport.OpenLoop open = row.openLoop();
    if (open.due() > 0) {
      lines.add(
          format(
              "%,d due, %,d not started because the backlog was full, %,d waiting at the end",
              open.due(), open.notStarted(), open.waitingAtEnd()));
    }
    if (row.conflicts() > 0) {
      lines.add(format("%,d conflicts: another client changed the key", row.conflicts()));
    }
    if (row.operationsByGroup().keySet().stream().anyMatch(group -> group > 0)) {
      lines.add(groups(row));
    }
    for (RunReport.Failures failed : row.failures()) {
      lines.add(
          format(
              "%,d failed: %s (%s), first: %s",
              failed.count(), failed.code(), failed.outcome(), failed.sample()));
    }
    if (row.reconnects() > 0) {
      lines.add(format("%,d reconnects", row.reconnects()));
    }
    return String.join("\n  ", lines) + "\n";
  }

  private static String groups(RunReport.Row row) {
    long all = row.operationsByGroup().values().stream().mapToLong(Long::longValue).sum();
    return row.operationsByGroup().entrySet().stream()
        .map(share ->
            format(
                "%s %.1f %%",
                share.getKey() == 0 ? "unknown group" : "g" + share.getKey(),
                100.0 * share.getValue() / all))
        .collect(Collectors.joining("  "));
  }

  private static String latencies(RunReport.Percentiles micros) {
    return Stream.of(
            micros.p50(), micros.p90(), micros.p99(), micros.p999(), micros.p9999(), micros.max())
        .map(each -> format("%10.2f", each / 1e3))
        .collect(Collectors.joining());
  }

  private static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
