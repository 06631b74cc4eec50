package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.formatNumber;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** The figures of {@code bench/run scale}. The public constants name its samples' details. */
public final class ScalePage {
  public static final String REQUESTS = "node requests";
  public static final String ENGINE = "engine loop, µs";
  public static final String RAFT = "busiest Raft loop, µs";
  public static final String APPLY = "apply threads per replica, µs";
  public static final String CORES = "servers' busy cores";
  public static final String WRITTEN = "written per node, MiB/s";

  private static final String ONE_BALANCER = ", 1 balancer";
  private static final String COLUMN_SEPARATOR = "; ";

  private ScalePage() {}

  /** Returns a sample's variant, which names its row and its column. */
  public static String variant(String load, int balancers, int groups) {
    String row = load + (balancers == 1 ? ONE_BALANCER : ", " + balancers + " balancers");
    return row + COLUMN_SEPARATOR + groups + " groups";
  }

  public static String summary(StoredRun run) {
    MarkdownText text = new MarkdownText();
    text.paragraph("### Summary");
    text.paragraph("Failed requests: %d.", Rounds.failures(run.samples()));
    Map<String, Map<String, List<Sample>>> rows = rows(run);
    Rounds all = Rounds.of(run);
    table(text, "CPU time per operation, µs", rows, all, rounds -> cpu(rounds).text());
    table(
        text, "node requests per operation", rows, all, rounds -> detail(rounds, REQUESTS).text());
    rows.keySet().removeIf(row -> !row.endsWith(ONE_BALANCER));
    for (String thread : List.of(ENGINE, RAFT, APPLY)) {
      String title = thread + ": calculated ceiling";
      table(text, title, rows, all, rounds -> ceiling(detail(rounds, thread)));
      // Cached reads reach neither the Raft loop nor the apply threads.
      rows.remove("GET" + ONE_BALANCER);
    }
    Map<String, List<Sample>> disks = run.byRowLabel(Experiment.SCALE_DISKS);
    if (!disks.isEmpty()) {
      text.table(1, Experiment.SCALE_DISKS.title(), "per second", WRITTEN, CORES);
      for (List<Sample> rounds : disks.values()) {
        text.row(
            rounds.getFirst().variant(),
            Spread.of(rounds, Sample::perSecond).text(),
            detail(rounds, WRITTEN).text(),
            detail(rounds, CORES).text());
      }
    }
    return text.toString();
  }

  /** Adds the tables of the manual, which have no room for each cell's range. */
  static void briefTables(MarkdownText text, StoredRun run) {
    Rounds all = Rounds.of(run);
    if (all.count() == 1) {
      text.paragraph("Each figure is from one run.");
    } else if (all.count() > 1) {
      text.paragraph(
          "These are %s, whose CPU times differed by up to a factor of %.1f.",
          all.basis(), widestRange(run));
    }
    table(text, "CPU, µs (node requests)", rows(run), all, ScalePage::cost);
    Map<String, List<Sample>> disks = run.byRowLabel(Experiment.SCALE_DISKS);
    if (!disks.isEmpty()) {
      text.table(1, Experiment.SCALE_DISKS.title(), "per second");
      for (List<Sample> rounds : disks.values()) {
        String rate = formatNumber(Spread.of(rounds, Sample::perSecond).median());
        text.row(rounds.getFirst().variant(), rate + all.afterCell(rounds));
      }
    }
  }

  /** Adds the README's sentence. It names the connections, because more form larger batches. */
  static void sentence(MarkdownText text, StoredRun run, String link) {
    Rounds all = Rounds.of(run);
    Map<String, List<Sample>> sets = rows(run).getOrDefault("SET" + ONE_BALANCER, Map.of());
    List<String> figures = new ArrayList<>();
    for (Map.Entry<String, List<Sample>> column : sets.entrySet()) {
      List<Sample> rounds = column.getValue();
      String remarks = all.inBrackets(rounds.size(), Rounds.failures(rounds));
      figures.add(formatNumber(cpu(rounds).median()) + " µs with " + column.getKey() + remarks);
    }
    if (!figures.isEmpty()) {
      text.paragraph(
          "With one balancer and 16 connections per [group](%s), a SET's CPU time was %s.",
          link, MarkdownText.enumerate(figures));
    }
  }

  /** Returns the samples by row and column, in the order of their measurement. */
  private static Map<String, Map<String, List<Sample>>> rows(StoredRun run) {
    Map<String, Map<String, List<Sample>>> rows = new LinkedHashMap<>();
    for (List<Sample> rounds : run.byRowLabel(Experiment.SCALE_GROUPS).values()) {
      String[] names = rounds.getFirst().variant().split(COLUMN_SEPARATOR, -1);
      rows.computeIfAbsent(names[0], _ -> new LinkedHashMap<>()).put(names[1], rounds);
    }
    return rows;
  }

  /** Returns the largest ratio between the CPU times of two rounds of one cell. */
  private static double widestRange(StoredRun run) {
    return Stream.of(Experiment.SCALE_GROUPS, Experiment.SCALE_DISKS)
        .flatMap(experiment -> run.byRowLabel(experiment).values().stream())
        .map(ScalePage::cpu)
        .mapToDouble(micros -> micros.highest() / micros.lowest())
        .max()
        .orElse(1);
  }

  private static String cost(List<Sample> rounds) {
    String requests = formatNumber(detail(rounds, REQUESTS).median());
    return formatNumber(cpu(rounds).median()) + " (" + requests + ")";
  }

  private static Spread cpu(List<Sample> rounds) {
    return Spread.of(rounds, Sample::cpuMicros);
  }

  private static Spread detail(List<Sample> rounds, String name) {
    return Spread.of(rounds, sample -> sample.detail(name));
  }

  /** Returns a thread's CPU time per operation, and the rate at which it would fill a core. */
  private static String ceiling(Spread micros) {
    return micros.text() + ": " + formatNumber(1e6 / micros.median()) + "/s";
  }

  private static void table(
      MarkdownText text,
      String title,
      Map<String, Map<String, List<Sample>>> rows,
      Rounds all,
      Function<List<Sample>, String> figure) {
    if (rows.isEmpty()) {
      return;
    }
    List<String> columns =
        rows.values().stream().flatMap(row -> row.keySet().stream()).distinct().toList();
    text.table(1, cells(title, columns.stream()));
    rows.forEach((name, row) ->
        text.row(
            cells(
                name,
                columns.stream()
                    .map(column -> cell(row.getOrDefault(column, List.of()), all, figure)))));
  }

  private static String cell(
      List<Sample> rounds, Rounds all, Function<List<Sample>, String> figure) {
    return rounds.isEmpty() ? "" : figure.apply(rounds) + all.afterCell(rounds);
  }

  private static String[] cells(String first, Stream<String> others) {
    return Stream.concat(Stream.of(first), others).toArray(String[]::new);
  }
}
