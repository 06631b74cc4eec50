package dev.flotilla.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** The summary of {@code bench/run scale}. The public constants name its samples' details. */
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
    text.paragraph("Failed requests: %d.", failures(run.samples()));
    Map<String, Map<String, List<Sample>>> rows = new LinkedHashMap<>();
    for (List<Sample> rounds : run.byRowLabel(Experiment.SCALE_GROUPS).values()) {
      String[] names = rounds.getFirst().variant().split(COLUMN_SEPARATOR, -1);
      rows.computeIfAbsent(names[0], _ -> new LinkedHashMap<>()).put(names[1], rounds);
    }
    table(
        text,
        "CPU time per operation, µs",
        rows,
        rounds -> Spread.of(rounds, Sample::cpuMicros).text());
    table(text, "node requests per operation", rows, rounds -> detail(rounds, REQUESTS).text());
    rows.keySet().removeIf(row -> !row.endsWith(ONE_BALANCER));
    for (String thread : List.of(ENGINE, RAFT, APPLY)) {
      table(text, thread + ": calculated ceiling", rows, rounds -> ceiling(detail(rounds, thread)));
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

  private static Spread detail(List<Sample> rounds, String name) {
    return Spread.of(rounds, sample -> sample.detail(name));
  }

  /** Returns a thread's CPU time per operation, and the rate at which it would fill a core. */
  private static String ceiling(Spread micros) {
    return micros.text() + ": " + MarkdownText.formatNumber(1e6 / micros.median()) + "/s";
  }

  private static void table(
      MarkdownText text,
      String title,
      Map<String, Map<String, List<Sample>>> rows,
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
                    .map(column -> cell(row.getOrDefault(column, List.of()), figure)))));
  }

  private static String cell(List<Sample> rounds, Function<List<Sample>, String> figure) {
    long failures = failures(rounds);
    return rounds.isEmpty()
        ? ""
        : figure.apply(rounds) + (failures == 0 ? "" : ", " + failures + " failed");
  }

  private static long failures(List<Sample> samples) {
    return samples.stream().mapToLong(Sample::failures).sum();
  }

  private static String[] cells(String first, Stream<String> others) {
    return Stream.concat(Stream.of(first), others).toArray(String[]::new);
  }
}
