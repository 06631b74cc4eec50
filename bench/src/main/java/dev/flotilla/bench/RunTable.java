package dev.flotilla.bench;

import java.util.Locale;
import java.util.stream.Collectors;

/** Formats results as a text table: one line per row, plus detail lines. */
final class RunTable {

  private RunTable() {}

  /** The run's settings and the column headers. */
  static String head(RunReport run) {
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

  static String row(RunReport.Row row) {
    StringBuilder text = new StringBuilder();
    text.append(
        format(
            "%-10s%-9s%,8d%,11d%s%,9d%9.1f%n",
            row.workload(),
            row.distribution(),
            row.clients(),
            row.operationsPerSecond(),
            latencies(row.latencyMicros()),
            row.failed(),
            row.clientCpuMicrosPerOperation()));
    if (row.kinds().size() > 1) {
      row.kinds()
          .forEach((name, kind) ->
              text.append(
                  format(
                      "  %-25s%,11.0f%s%n",
                      name,
                      kind.operations() / row.measuredSeconds(),
                      latencies(kind.latencyMicros()))));
    }
    RunReport.OpenLoop open = row.openLoop();
    if (open.due() > 0) {
      text.append(
          format(
              "  %,d due, %,d not started because the backlog was full, %,d waiting at the end%n",
              open.due(), open.notStarted(), open.waitingAtEnd()));
    }
    if (row.conflicts() > 0) {
      text.append(format("  %,d conflicts: another client changed the key%n", row.conflicts()));
    }
    if (row.operationsByGroup().keySet().stream().anyMatch(group -> group > 0)) {
      text.append("  ").append(groups(row)).append('\n');
    }
    for (RunReport.Failures failed : row.failures()) {
      text.append(
          format(
              "  %,d failed: %s (%s), first: %s%n",
              failed.count(), failed.code(), failed.outcome(), failed.sample()));
    }
    if (row.reconnects() > 0) {
      text.append(format("  %,d reconnects%n", row.reconnects()));
    }
    return text.toString();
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
    return format(
        "%10.2f%10.2f%10.2f%10.2f%10.2f%10.2f",
        micros.p50() / 1e3,
        micros.p90() / 1e3,
        micros.p99() / 1e3,
        micros.p999() / 1e3,
        micros.p9999() / 1e3,
        micros.max() / 1e3);
  }

  private static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
