package dev.flotilla.bench.compare;

import dev.flotilla.bench.compare.SystemUnderTest.ClientType;
import dev.flotilla.bench.compare.client.Trial;
import dev.flotilla.bench.compare.client.Trial.Cell;
import dev.flotilla.bench.compare.client.Trial.Measured;
import dev.flotilla.bench.compare.client.Trial.Settings;
import dev.flotilla.bench.load.Mix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.function.DoubleFunction;
import java.util.function.ToDoubleFunction;

/** Generates the page of a comparison, and its charts. Text outside of its markers stays. */
record BenchmarkPage(Results results, List<SystemUnderTest> systems) {

  static final String BEGIN = "<!-- written by bench/compare/run -->\n";
  static final String END = "<!-- end of what bench/compare/run writes -->\n";

  /** Skips the systems without results. */
  BenchmarkPage {
    systems =
        systems.stream()
            .filter(system -> results.head().versions().containsKey(system.name()))
            .toList();
  }

  /**
   * Writes {@code benchmarks/*.svg} in the folder, and the comparison between its two markers in
   * {@code benchmarks.md}.
   *
   * @throws IOException also when the page exists but has no markers
   */
  void write(Path folder) throws IOException {
    Files.createDirectories(folder.resolve("benchmarks"));
    Path page = folder.resolve("benchmarks.md");
    String text = Files.exists(page) ? Files.readString(page) : "# Benchmarks\n\n" + BEGIN + END;
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IOException(page + " has no place for the comparison: it lacks " + BEGIN.strip());
    }
    Files.writeString(
        page, text.substring(0, begin + BEGIN.length()) + markdown() + text.substring(end));
    for (Mix work : Trial.WORKLOADS) {
      Files.writeString(folder.resolve(chartPath(work)), chart(work));
    }
  }

  String markdown() {
    StringBuilder text = new StringBuilder("\n");
    conditions(text);
    for (Mix work : Trial.WORKLOADS) {
      line(text, "\n### %s\n", heading(work));
      line(text, "![%s](%s)\n", heading(work), chartPath(work));
      table(text, work);
    }
    setups(text);
    return text.append('\n').toString();
  }

  private void conditions(StringBuilder text) {
    Results.Head head = results.head();
    Settings settings = head.settings();
    line(text, "- %s, %s. Servers and client share the machine.", head.date(), head.machine());
    line(text, "- Java: %s. Heap of each server in Java: %s.", head.java(), settings.serverHeap());
    line(
        text,
        """
        - Each system runs alone, from empty directories. Figures are medians of %d rounds.
        - %,d keys, values of %d bytes. Warm-up: %.0f s of writes and %.0f s of reads; then %.0f s \
        for each figure.
        - A write is answered after an fsync on a majority (Redis: on its one disk).
        - Every read finds its key and is linearizable, except those of Ratis (see below).\
        """,
        settings.rounds(),
        settings.keys(),
        settings.valueBytes(),
        settings.writesFirstSeconds(),
        settings.readsFirstSeconds(),
        settings.seconds());
    for (SystemUnderTest system : systems) {
      long failures = results.failures(system.name());
      if (failures > 0) {
        line(text, "- %s: %,d operations failed; they are not counted.", system.title(), failures);
      }
    }
    text.append(
        """

        Columns: operations a second by the number in flight; latency as p50/p99 in ms; processor \
        time of all servers/of the
        client for one operation, in µs, with the most in flight.
        """);
  }

  /** One row per system and client type. */
  private void table(StringBuilder text, Mix work) {
    List<String> heads = new ArrayList<>(List.of("system", "client"));
    results.outstanding().forEach(count -> heads.add("ops/s, " + count));
    results.outstanding().forEach(count -> heads.add("ms, " + count));
    heads.add("µs");
    row(text, heads);
    row(text, heads.stream().map(head -> heads.indexOf(head) < 2 ? "---" : "---:").toList());
    for (SystemUnderTest system : systems) {
      for (ClientType clientType : system.clientTypes()) {
        row(text, figures(system, clientType, work));
      }
    }
  }

  private List<String> figures(SystemUnderTest system, ClientType clientType, Mix work) {
    List<String> cells = new ArrayList<>(List.of(system.title(), clientType.title()));
    List<Cell> measured =
        results.outstanding().stream()
            .map(count -> new Cell(clientType.name(), work, count))
            .toList();
    for (Cell cell : measured) {
      cells.add(median(system, cell, Measured::operationsPerSecond, BenchmarkPage::count));
    }
    for (Cell cell : measured) {
      cells.add(pair(system, cell, m -> m.p50Micros() / 1e3, m -> m.p99Micros() / 1e3));
    }
    cells.add(
        pair(system, measured.getLast(), Measured::serverCpuMicros, Measured::clientCpuMicros));
    return cells;
  }

  private String pair(
      SystemUnderTest system,
      Cell cell,
      ToDoubleFunction<Measured> first,
      ToDoubleFunction<Measured> second) {
    DoubleFunction<String> text = value -> digits(value, 2);
    return median(system, cell, first, text) + "/" + median(system, cell, second, text);
  }

  private String median(
      SystemUnderTest system,
      Cell cell,
      ToDoubleFunction<Measured> figure,
      DoubleFunction<String> text) {
    OptionalDouble median = results.median(system.name(), cell, figure);
    return median.isPresent() ? text.apply(median.getAsDouble()) : "–";
  }

  private void setups(StringBuilder text) {
    line(text, "\n### How each system ran\n");
    row(text, List.of("system", "version", "setup"));
    row(text, List.of("---", "---", "---"));
    for (SystemUnderTest system : systems) {
      String version = results.head().versions().getOrDefault(system.name(), "unknown");
      row(text, List.of(system.title(), version, system.what()));
    }
    for (SystemUnderTest system : systems) {
      if (!system.remark().isEmpty()) {
        line(text, "\n%s", system.remark());
      }
    }
  }

  /** One bar per table row: throughput at the highest concurrency. */
  private String chart(Mix work) {
    int outstanding = results.outstanding().getLast();
    List<String> labels = new ArrayList<>();
    List<Double> values = new ArrayList<>();
    for (SystemUnderTest system : systems) {
      for (ClientType clientType : system.clientTypes()) {
        Cell cell = new Cell(clientType.name(), work, outstanding);
        labels.add(system.title() + ", " + clientType.title());
        values.add(results.median(system.name(), cell, Measured::operationsPerSecond).orElse(0));
      }
    }
    String title = heading(work) + " a second, " + outstanding + " in flight";
    return bars(title, labels, values);
  }

  static String bars(String title, List<String> labels, List<Double> values) {
    double maxValue = values.stream().mapToDouble(Double::doubleValue).max().orElse(1);
    StringBuilder svg = new StringBuilder();
    line(
        svg,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 880 %1$d\" width=\"880\""
            + " height=\"%1$d\" font-family=\"system-ui, sans-serif\" font-size=\"12\">",
        50 + 20 * labels.size());
    line(svg, "<rect width=\"100%%\" height=\"100%%\" fill=\"#ffffff\"/>");
    line(svg, "<text x=\"16\" y=\"26\" font-size=\"15\">%s</text>", escaped(title));
    for (int i = 0; i < labels.size(); i++) {
      int y = 54 + 20 * i;
      String label = escaped(labels.get(i));
      String bar = "<rect x=\"350\" y=\"%d\" width=\"%.1f\" height=\"13\" fill=\"%s\"/>";
      double width = 440 * values.get(i) / maxValue;
      line(svg, "<text x=\"340\" y=\"%d\" text-anchor=\"end\">%s</text>", y, label);
      line(svg, bar, y - 11, width, label.startsWith("Flotilla") ? "#0b5cad" : "#a0a8b0");
      line(svg, "<text x=\"%.1f\" y=\"%d\">%s</text>", 356 + width, y, count(values.get(i)));
    }
    return svg.append("</svg>\n").toString();
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }

  /** A number of operations in three digits: 850, 9.43k, 64.9k. */
  static String count(double value) {
    return value < 999.5 ? digits(value, 3) : digits(value / 1e3, 3) + "k";
  }

  /** Formats with this many significant digits, but always keeps the whole integer part. */
  static String digits(double value, int digits) {
    int whole = (int) Math.floor(Math.log10(Math.max(value, 0.1))) + 1;
    return String.format(Locale.ROOT, "%." + Math.max(0, digits - Math.max(whole, 0)) + "f", value);
  }

  private static String chartPath(Mix work) {
    return work == Mix.SET ? "benchmarks/writes.svg" : "benchmarks/reads.svg";
  }

  private static String heading(Mix work) {
    return work == Mix.SET ? "Writes" : "Linearizable reads";
  }

  private static void row(StringBuilder text, List<String> cells) {
    text.append("| ").append(String.join(" | ", cells)).append(" |\n");
  }

  private static void line(StringBuilder text, String format, Object... arguments) {
    text.append(String.format(Locale.ROOT, format, arguments)).append('\n');
  }
}
