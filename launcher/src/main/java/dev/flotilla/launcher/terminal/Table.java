package dev.flotilla.launcher.terminal;

import dev.flotilla.common.text.OneLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A text table whose columns are as wide as their widest cell. */
public final class Table {
  /** A cell's text and its colour. The colour does not count towards the width. */
  public record Cell(String text, UnaryOperator<String> style) {
    public Cell {
      text = OneLine.printable(text);
    }
  }

  private static final String GAP = "  ";

  private final List<String> headings;
  private final boolean[] rightAligned;
  private final List<List<Cell>> rows = new ArrayList<>();

  /** Creates a table with one column per heading. A leading {@code >} right-aligns a column. */
  public Table(String... headings) {
    this.headings = Stream.of(headings).map(text -> text.replaceFirst("^>", "")).toList();
    this.rightAligned = new boolean[headings.length];
    for (int column = 0; column < headings.length; column++) {
      rightAligned[column] = headings[column].startsWith(">");
    }
  }

  /** Adds a row. Values other than {@link Cell} are shown as plain text, and null as empty. */
  public Table row(@Nullable Object... cells) {
    if (cells.length != headings.size()) {
      throw new IllegalArgumentException(
          cells.length + " cells for " + headings.size() + " columns");
    }
    List<Cell> row = new ArrayList<>();
    for (Object value : cells) {
      String text = Objects.toString(value, "");
      row.add(value instanceof Cell cell ? cell : new Cell(text, UnaryOperator.identity()));
    }
    rows.add(row);
    return this;
  }

  /** Returns the formatted table, without a final line separator. */
  public String text(Terminal terminal) {
    return String.join(System.lineSeparator(), lines(terminal::dim));
  }

  /** Returns the formatted lines, headings first, without trailing spaces. */
  public List<String> lines(UnaryOperator<String> headingStyle) {
    int[] widths = new int[headings.size()];
    for (int column = 0; column < widths.length; column++) {
      widths[column] = width(headings.get(column));
      for (List<Cell> row : rows) {
        widths[column] = Math.max(widths[column], width(row.get(column).text()));
      }
    }
    List<String> lines = new ArrayList<>();
    lines.add(line(headings.stream().map(text -> new Cell(text, headingStyle)).toList(), widths));
    rows.forEach(row -> lines.add(line(row, widths)));
    return lines;
  }

  private String line(List<Cell> cells, int[] widths) {
    StringBuilder line = new StringBuilder();
    for (int column = 0; column < widths.length; column++) {
      Cell cell = cells.get(column);
      String padding = " ".repeat(widths[column] - width(cell.text()));
      String styled = cell.style().apply(cell.text());
      line.append(column == 0 ? "" : GAP)
          .append(rightAligned[column] ? padding + styled : styled + padding);
    }
    return line.toString().stripTrailing();
  }

  private static int width(String text) {
    return text.codePointCount(0, text.length());
  }
}
