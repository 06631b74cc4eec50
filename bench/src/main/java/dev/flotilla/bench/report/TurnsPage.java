package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.figure;
import static dev.flotilla.bench.report.MarkdownText.format;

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
 * A sample is the result of one measured run of one system, which the output calls a "turn".
 */
public final class TurnsPage {
  /** The headings of the standard columns, which {@link #figures} fills. */
  private static final List<String> HEADS =
      List.of(
          "turns",
          "a second",
          "p50, ms",
          "p99, ms",
          "processor, µs",
          "written, bytes",
          "others",
          "failed");

  private static final String RATIO = "rate against the first row";

  /**
   * The columns that help to judge a run's quality, but are omitted from the published
   * documentation.
   */
  private static final Set<String> RAW_ONLY =
      Set.of(
          "turns",
          "written, bytes",
          "others",
          RATIO,
          "client's processor, µs",
          "compilers, % of a core",
          "p99.9, ms",
          "slowest, ms");

  private TurnsPage() {}

  /**
   * Returns a report with a table for each experiment and a row for each measured configuration.
   */
  public static String section(StoredRun run) {
    StoredRun.Conditions conditions = run.conditions();
    MarkdownText text = new MarkdownText();
    text.paragraph("## Flotilla `%s`", conditions.commit());
    text.paragraph(
        "Measured on %s. Servers and load generators share one machine: %s, with %s. Flotilla's `memory` is %s. A figure is the median of the rounds, with the lowest and the highest in brackets. Processor time and written bytes are those of all servers, for one operation.",
        conditions.date(), conditions.machine(), conditions.java(), conditions.memory());
    tables(text, run, UnaryOperator.identity());
    return text.toString();
  }

  /** Appends the tables for the published documentation, without diagnostic or empty columns. */
  static void briefTables(MarkdownText text, StoredRun run) {
    tables(text, run, TurnsPage::withoutDullColumns);
  }

  private static void tables(
      MarkdownText text, StoredRun run, UnaryOperator<List<List<String>>> columns) {
    long disturbed = run.samples().stream().filter(Sample::wasDisturbed).count();
    if (disturbed > 0) {
      text.paragraph(
          "Turns that are left out, because waiting servers disturbed them: %d.", disturbed);
    }
    for (Experiment experiment : Experiment.values()) {
      Map<String, List<Sample>> rows = run.byEntrant(experiment);
      if (!rows.isEmpty()) {
        List<List<String>> table = columns.apply(table(experiment, rows));
        text.table(1, table.getFirst().toArray(String[]::new));
        table.stream().skip(1).forEach(row -> text.row(row.toArray(String[]::new)));
      }
    }
  }

  /** Returns the heading row, followed by a row for each measured configuration. */
  private static List<List<String>> table(Experiment experiment, Map<String, List<Sample>> rows) {
    List<String> details = details(rows);
    List<String> heads = new ArrayList<>(HEADS);
    heads.add(RATIO);
    heads.addAll(details);
    List<List<String>> table = new ArrayList<>();
    table.add(List.of(cells(List.of(experiment.title()), heads)));
    List<Sample> first = rows.values().iterator().next();
    rows.forEach((entrant, turns) -> {
      List<String> figures = new ArrayList<>(figures(turns));
      figures.add(turns.equals(first) ? "–" : ratio(turns, first, Sample::perSecond));
      details.forEach(name -> figures.add(detail(turns, name)));
      table.add(List.of(cells(List.of(entrant), figures)));
    });
    return table;
  }

  private static List<List<String>> withoutDullColumns(List<List<String>> table) {
    List<Integer> kept =
        IntStream.range(0, table.getFirst().size())
            .filter(column -> !isDull(table.stream().map(row -> row.get(column)).toList()))
            .boxed()
            .toList();
    return table.stream().map(row -> kept.stream().map(row::get).toList()).toList();
  }

  /**
   * Returns whether a brief table omits the column. An experiment-specific column is kept even if
   * it is all zeros, because zero lost writes, for example, is a result.
   */
  private static boolean isDull(List<String> column) {
    String head = column.getFirst();
    boolean isEmpty =
        column.stream().skip(1).allMatch(cell -> cell.equals("–") || cell.equals("0"));
    return RAW_ONLY.contains(head) || (isEmpty && HEADS.contains(head));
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
        "Each turn of the first is divided by the second's turn of the same round. A figure is the median of these ratios, with the lowest and the highest in brackets.");
    for (Experiment experiment : Experiment.values()) {
      Map<String, List<Sample>> rows = ours.byEntrant(experiment);
      Map<String, List<Sample>> others = theirs.byEntrant(experiment);
      Map<String, ToDoubleFunction<Sample>> columns = new LinkedHashMap<>();
      columns.put("processor time", Sample::cpuMicros);
      columns.put("rate", Sample::perSecond);
      columns.put("p99", Sample::p99Millis);
      details(rows).forEach(name -> columns.put(name, sample -> sample.detail(name)));
      if (!rows.isEmpty()) {
        text.table(1, cells(List.of(experiment.title()), List.copyOf(columns.keySet())));
      }
      rows.forEach((entrant, turns) -> {
        List<Sample> against = others.getOrDefault(entrant, List.of());
        String[] row =
            cells(
                List.of(entrant),
                columns.values().stream().map(figure -> ratio(turns, against, figure)).toList());
        row[1] += CpuRatio.of(turns, against).map(CpuRatio::text).orElse("");
        text.row(row);
      });
    }
    return text.toString();
  }

  /** Returns the standard cells of one row. */
  private static List<String> figures(List<Sample> turns) {
    Spread p99 = Spread.of(turns, Sample::p99Millis);
    boolean hasUsage = Spread.of(turns, Sample::cpuMicros).highest() > 0;
    return List.of(
        format("%d × %.0f s", turns.size(), Spread.of(turns, Sample::seconds).median()),
        Spread.of(turns, Sample::perSecond).text(),
        median(turns, Sample::p50Millis),
        p99.highest() > 0 ? p99.text() : "–",
        median(turns, Sample::cpuMicros),
        hasUsage ? format("%,.0f", Spread.of(turns, Sample::writtenBytes).median()) : "–",
        format("%.0f %%", 100 * Spread.of(turns, Sample::idleCores).median()),
        format("%,d", turns.stream().mapToLong(Sample::failures).sum()));
  }

  static String[] cells(List<String> labels, List<String> figures) {
    return Stream.concat(labels.stream(), figures.stream()).toArray(String[]::new);
  }

  private static List<String> details(Map<String, List<Sample>> rows) {
    return rows.values().stream()
        .flatMap(List::stream)
        .flatMap(sample -> sample.details().keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Formats an experiment-specific metric as its median, with the range if the metric is the
   * experiment's main result.
   */
  private static String detail(List<Sample> turns, String name) {
    ToDoubleFunction<Sample> figure = sample -> sample.detail(name);
    Spread spread = Spread.of(turns, figure);
    if (spread.highest() == 0
        && turns.stream().allMatch(turn -> turn.details().containsKey(name))) {
      return "0";
    }
    boolean isResult = name.equals(GrowthTurn.TO_FULL_SPEED) || name.equals(GrowthTurn.CORE);
    return isResult && spread.median() > 0 ? spread.text() : median(turns, figure);
  }

  private static String median(List<Sample> turns, ToDoubleFunction<Sample> figure) {
    double median = Spread.of(turns, figure).median();
    return median > 0 ? figure(median) : "–";
  }

  private static String ratio(
      List<Sample> turns, List<Sample> against, ToDoubleFunction<Sample> figure) {
    return Spread.ofRatios(turns, against, figure).map(Spread::text).orElse("–");
  }
}
