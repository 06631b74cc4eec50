package dev.flotilla.testing;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** How long each test class took, and how its tests ended. */
final class ClassTimes {
  private static final int COLUMNS = 120;

  record Row(String name, double seconds, int passed, int failed, int skipped) {}

  private final List<Row> rows = new ArrayList<>();

  synchronized void add(Row row) {
    rows.add(row);
  }

  /** Formats the classes' durations, slowest first and several per line. */
  synchronized List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (Row row : rows.stream().sorted(Comparator.comparing(Row::seconds).reversed()).toList()) {
      String cell = String.format(Locale.ROOT, "  %s %.1f s", row.name(), row.seconds());
      if (lines.isEmpty() || lines.getLast().length() + cell.length() >= COLUMNS) {
        lines.add(cell);
      } else {
        lines.add(lines.removeLast() + "," + cell.substring(1));
      }
    }
    return lines;
  }

  /** Appends all rows in one write, because another module's tests may append concurrently. */
  synchronized void appendTo(Path file) {
    StringBuilder text = new StringBuilder();
    for (Row row : rows) {
      text.append(
          String.format(
              Locale.ROOT,
              "%s\t%.1f\t%d\t%d\t%d%n",
              row.name(),
              row.seconds(),
              row.passed(),
              row.failed(),
              row.skipped()));
    }
    try {
      Files.writeString(file, text, CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
