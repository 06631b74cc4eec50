package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.format;
import static dev.flotilla.bench.report.MarkdownText.formatNumber;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Renders the samples of any benchmark as Markdown tables, and compares the samples of two builds.
 * An experiment applies one workload to several systems. A sample is the result of one measured run
 * of one system, and its details are additional, experiment-specific metrics. The compared systems
 * share one machine, and are measured one at a time. A {@link Spread} is a metric's median and
 * range over several samples.
 */
public final class SampleTables {
  /**
   * The headings of the standard columns, which {@link #standardCells} fills. "idle systems' CPU"
   * ({@code idleCores}) is the CPU usage of the systems that were not being measured. A sample
   * counts as disturbed if that usage was too high.
   */
  private static final List<String> STANDARD_HEADINGS =
      List.of(
          "runs",
          "per second",
          "p50, ms",
          "p99, ms",
          "CPU, µs",
          "written, bytes",
          "idle systems' CPU",
          "failed");

  private static final String RATIO = "throughput against the first row";

  /**
   * The columns that help to judge a run's quality, but are omitted from the published
   * documentation.
   */
  private static final Set<String> DIAGNOSTIC_COLUMNS =
      Set.of(
          "runs",
          "written, bytes",
          "idle systems' CPU",
          RATIO,
          "client CPU, µs",
          "JIT, % of a core",
          "p99.9, ms",
          "slowest, ms");

  /** The headings of the additional metrics that result files store under a different name. */
  private static final Map<String, String> DETAIL_HEADINGS =
      Map.of(
          "client's processor, µs", "client CPU, µs",
          "compilers, % of a core", "JIT, % of a core",
          "keys and values, MiB a second", "keys and values, MiB/s",
          "MB a second", "MB/s");

  private SampleTables() {}

  /**
   * Returns a report with a table for each experiment and a row for each measured configuration.
   */
  public static String section(StoredRun run) {
    StoredRun.Conditions conditions = run.conditions();
    MarkdownText text = new MarkdownText();
    text.paragraph("## Flotilla `%s`", conditions.commit());
    text.paragraph(
        "Measured on %s. Servers and load generators share one machine: %s, with %s. Flotilla's `memory` is %s. A figure is the median of the rounds, with the lowest and the highest in brackets. CPU time and bytes written are per operation, summed over all servers.",
        conditions.date(), conditions.machine(), conditions.java(), conditions.memory());
    tables(text, run, UnaryOperator.identity());
    return text.toString();
  }

  /** Appends the tables for the published documentation, without diagnostic or empty columns. */
  static void briefTables(MarkdownText text, StoredRun run) {
    tables(text, run, SampleTables::briefColumns);
  }

  private static void tables(
      MarkdownText text, StoredRun run, UnaryOperator<List<List<String>>> columns) {
    long disturbed = run.samples().stream().filter(Sample::wasDisturbed).count();
    if (disturbed > 0) {
      text.paragraph(
          "Runs excluded because servers that should have been idle disturbed them: %d.",
          disturbed);
    }
    for (Experiment experiment : Experiment.values()) {
      Map<String, List<Sample>> rows = run.byRowLabel(experiment);
      if (!rows.isEmpty()) {
        List<List<String>> table = columns.apply(table(experiment, rows));
        // The first column is text, and the others are numbers.
        text.table(1, table.getFirst().toArray(String[]::new));
        table.stream().skip(1).forEach(row -> text.row(row.toArray(String[]::new)));
      }
    }
  }

  /** Returns the heading row, followed by a row for each measured configuration. */
  private static List<List<String>> table(Experiment experiment, Map<String, List<Sample>> rows) {
    List<String> details = details(rows);
    List<String> headings = new ArrayList<>(STANDARD_HEADINGS);
    headings.add(RATIO);
    details.forEach(name -> headings.add(detailHeading(name)));
    List<List<String>> table = new ArrayList<>();
    table.add(List.of(cells(List.of(experiment.title()), headings)));
    List<Sample> first = rows.values().iterator().next();
    rows.forEach((label, samples) -> {
      List<String> values = new ArrayList<>(standardCells(samples));
      values.add(samples.equals(first) ? "–" : ratio(samples, first, Sample::perSecond));
      details.forEach(name -> values.add(detail(samples, name)));
      table.add(List.of(cells(List.of(label), values)));
    });
    return table;
  }

  private static String detailHeading(String storedName) {
    return DETAIL_HEADINGS.getOrDefault(storedName, storedName);
  }

  private static List<List<String>> briefColumns(List<List<String>> table) {
    List<Integer> kept =
        IntStream.range(0, table.getFirst().size())
            .filter(column -> !isOmitted(table.stream().map(row -> row.get(column)).toList()))
            .boxed()
            .toList();
    return table.stream().map(row -> kept.stream().map(row::get).toList()).toList();
  }

  /**
   * Returns whether a brief table omits the column. An experiment-specific column is kept even if
   * it is all zeros, because zero lost writes, for example, is a result.
   */
  private static boolean isOmitted(List<String> column) {
    String heading = column.getFirst();
    boolean isEmpty =
        column.stream().skip(1).allMatch(cell -> cell.equals("–") || cell.equals("0"));
    return DIAGNOSTIC_COLUMNS.contains(heading) || (isEmpty && STANDARD_HEADINGS.contains(heading));
  }

  /**
   * Returns tables in which each metric of one build is divided by the same metric of another
   * build.
   */
  public static String comparison(StoredRun ours, StoredRun theirs) {
    MarkdownText text = new MarkdownText();
    text.paragraph(
        "## `%s` against `%s`", ours.conditions().commit(), theirs.conditions().commit());
    text.paragraph(
        "Each result of the first build is divided by the second build's result in the same round. A figure is the median of these ratios, with the lowest and the highest in brackets.");
    for (Experiment experiment : Experiment.values()) {
      Map<String, List<Sample>> rows = ours.byRowLabel(experiment);
      Map<String, List<Sample>> others = theirs.byRowLabel(experiment);
      Map<String, ToDoubleFunction<Sample>> columns = new LinkedHashMap<>();
      columns.put("CPU time", Sample::cpuMicros);
      columns.put("throughput", Sample::perSecond);
      columns.put("p99", Sample::p99Millis);
      details(rows)
          .forEach(name -> columns.put(detailHeading(name), sample -> sample.detail(name)));
      if (!rows.isEmpty()) {
        text.table(1, cells(List.of(experiment.title()), List.copyOf(columns.keySet())));
      }
      rows.forEach((label, samples) -> {
        List<Sample> baseline = others.getOrDefault(label, List.of());
        String[] row =
            cells(
                List.of(label),
                columns.values().stream().map(metric -> ratio(samples, baseline, metric)).toList());
        // Append the ratio of the mean CPU times, which unlike the median includes rare work such
        // as compactions.
        row[1] += CpuRatio.of(samples, baseline).map(CpuRatio::text).orElse("");
        text.row(row);
      });
    }
    return text.toString();
  }

  /** Returns the standard cells of one row. */
  private static List<String> standardCells(List<Sample> samples) {
    Spread p99 = Spread.of(samples, Sample::p99Millis);
    boolean hasUsage = Spread.of(samples, Sample::cpuMicros).highest() > 0;
    return List.of(
        format("%d × %.0f s", samples.size(), Spread.of(samples, Sample::seconds).median()),
        samples.size() == 1
            ? formatNumber(samples.getFirst().perSecond()) + " (one run)"
            : Spread.of(samples, Sample::perSecond).text(),
        median(samples, Sample::p50Millis),
        p99.highest() > 0 && samples.size() > 1 ? p99.text() : median(samples, Sample::p99Millis),
        median(samples, Sample::cpuMicros),
        hasUsage ? format("%,.0f", Spread.of(samples, Sample::writtenBytes).median()) : "–",
        format("%.0f %%", 100 * Spread.of(samples, Sample::idleCores).median()),
        format("%,d", samples.stream().mapToLong(Sample::failures).sum()));
  }

  static String[] cells(List<String> labels, List<String> values) {
    return Stream.concat(labels.stream(), values.stream()).toArray(String[]::new);
  }

  private static List<String> details(Map<String, List<Sample>> rows) {
    return rows.values().stream()
        .flatMap(List::stream)
        .flatMap(sample -> sample.details().keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Formats an experiment-specific metric as its median, without decimals if that is whole. */
  private static String detail(List<Sample> samples, String name) {
    ToDoubleFunction<Sample> metric = sample -> sample.detail(name);
    double median = Spread.of(samples, metric).median();
    if (median == Math.rint(median)
        && samples.stream().allMatch(each -> each.details().containsKey(name))) {
      return format("%,.0f", median);
    }
    return median(samples, metric);
  }

  private static String median(List<Sample> samples, ToDoubleFunction<Sample> metric) {
    double median = Spread.of(samples, metric).median();
    return median > 0 ? formatNumber(median) : "–";
  }

  private static String ratio(
      List<Sample> samples, List<Sample> baseline, ToDoubleFunction<Sample> metric) {
    return Spread.ofRatios(samples, baseline, metric).map(Spread::text).orElse("–");
  }
}
