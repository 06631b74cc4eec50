package dev.flotilla.balancer.load;

import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.LoadTable.Measure;
import dev.flotilla.control.load.LoadTable.Subject;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.control.load.TopReport.Rates;
import dev.flotilla.proto.load.v1.LoadKind;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Builds the report of the busiest keys, commands, scripts and users, with findings such as hot
 * keys. It hides the key names that the requesting user may not see.
 */
final class TopReports {
  private static final double HOT_SHARE = 0.1;
  private static final double HOT_CALLS = 100;
  private static final double LARGE_SHARE = 0.25;
  private static final double LARGE_BYTES = 64 << 10;
  private static final double SLOW_NANOS = 50e6;

  /** The maximum number of findings of each kind. */
  private static final int MAX_FINDINGS = 3;

  private final LoadTable table;
  private final Sums total;
  private final KeyNames names;
  private final int rows;

  /**
   * Creates a builder for one report.
   *
   * @param table the load, as rates per second; for its scopes, see {@link
   *     OperationSamples#drainTo}
   * @param rows the maximum number of rows in each ranking
   */
  TopReports(LoadTable table, KeyNames names, int rows) {
    this.table = table;
    this.total = table.total();
    this.names = names;
    this.rows = rows;
  }

  /** Builds the report. {@code directClientRate} counts requests sent directly to the nodes. */
  TopReport report(double directClientRate, LoadSources sources) {
    return new TopReport(
        Stream.of(failingGroups(), hotKeys(), largeValues(), slowScripts(), slowKeys())
            .flatMap(findings -> findings.limit(MAX_FINDINGS))
            .toList(),
        Rates.of(total),
        Math.round(directClientRate * 100) / 100.0,
        namedRows(LoadKind.LOAD_KIND_PROTOCOL, Measure.CALLS, CallerProtocol.values().length),
        keys(Measure.CALLS),
        keys(Measure.BYTES),
        keys(Measure.TIME),
        namedRows(LoadKind.LOAD_KIND_COMMAND, Measure.CALLS, rows),
        namedRows(LoadKind.LOAD_KIND_SCRIPT, Measure.TIME, rows),
        namedRows(LoadKind.LOAD_KIND_USER, Measure.CALLS, rows),
        sources);
  }

  private List<TopReport.Key> keys(Measure measure) {
    return table.busiest(LoadKind.LOAD_KIND_KEY, measure, rows).stream()
        .map(row ->
            new TopReport.Key(
                names.show(row.getKey().scope(), row.getKey().name()), Rates.of(row.getValue())))
        .toList();
  }

  private List<TopReport.Named> namedRows(LoadKind kind, Measure measure, int limit) {
    return table.busiest(kind, measure, limit).stream()
        .map(row ->
            new TopReport.Named(
                (row.getKey().scope() == 0 ? "" : "anonymous at ") + row.getKey().text(),
                Rates.of(row.getValue())))
        .toList();
  }

  private Stream<Map.Entry<Subject, Sums>> ranked(
      LoadKind kind, Measure measure, Predicate<Sums> isAnomalous) {
    return table.busiest(kind, measure, TopReport.MAX_ROWS).stream()
        .filter(row -> row.getValue().calls > 0 && isAnomalous.test(row.getValue()));
  }

  private Stream<String> failingGroups() {
    return ranked(LoadKind.LOAD_KIND_GROUP, Measure.CALLS, sums -> sums.failed > 0.01 * sums.calls)
        .flatMap(row ->
            names.group(row.getKey().scope()).stream()
                .map(group ->
                    format(
                        "%.0f %% of the operations on %s have failed%s.",
                        100 * row.getValue().failed / row.getValue().calls,
                        group.name(),
                        group.leader() == null ? ", and it has no leader" : "")));
  }

  private Stream<String> hotKeys() {
    return ranked(
            LoadKind.LOAD_KIND_KEY,
            Measure.CALLS,
            sums -> sums.calls >= HOT_CALLS && sums.calls >= HOT_SHARE * total.calls)
        .map(row ->
            format(
                "%s is hot: it is in %.0f %% of all operations, %,.0f a second.",
                names.describe(row.getKey().scope(), row.getKey().name()),
                Math.min(100, 100 * row.getValue().calls / total.calls),
                row.getValue().calls));
  }

  private Stream<String> largeValues() {
    return ranked(
            LoadKind.LOAD_KIND_KEY,
            Measure.BYTES,
            sums ->
                sums.calls >= 1
                    && sums.bytes >= LARGE_BYTES * sums.calls
                    && sums.bytes >= LARGE_SHARE * total.bytes)
        .map(row ->
            format(
                "%s is large: at %,.0f KiB a call, it makes %.0f %% of all bytes.",
                names.describe(row.getKey().scope(), row.getKey().name()),
                row.getValue().bytes / row.getValue().calls / 1024,
                Math.min(100, 100 * row.getValue().bytes / total.bytes)));
  }

  /**
   * Returns whether a row's mean latency is high, both absolutely and relative to the other
   * operations. If everything is slow, no single row is reported.
   */
  private boolean isSlow(Sums sums) {
    double mean = sums.nanos / sums.calls;
    double otherCalls = total.calls - sums.calls;
    return mean >= SLOW_NANOS
        && (otherCalls < 1 || mean >= 4 * (total.nanos - sums.nanos) / otherCalls);
  }

  private Stream<String> slowScripts() {
    return ranked(LoadKind.LOAD_KIND_SCRIPT, Measure.TIME, this::isSlow)
        .map(row -> slowText("The script " + row.getKey().text(), row.getValue()));
  }

  /**
   * Returns findings for slow keys. A key must account for a significant share of the total time,
   * because among many keys some have a slow call by chance.
   */
  private Stream<String> slowKeys() {
    return ranked(
            LoadKind.LOAD_KIND_KEY,
            Measure.TIME,
            sums -> isSlow(sums) && sums.nanos >= 0.05 * total.nanos && sums.nanos >= SLOW_NANOS)
        .map(row ->
            slowText(names.describe(row.getKey().scope(), row.getKey().name()), row.getValue()));
  }

  private static String slowText(String subject, Sums sums) {
    return format(
        "%s is slow: a call takes %,.0f ms on average.", subject, sums.nanos / sums.calls / 1e6);
  }

  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }
}
