package dev.flotilla.bench.report;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** Builds a Markdown document from paragraphs and tables. */
public final class MarkdownText {
  private static final int WIDTH = 120;

  private final StringBuilder text = new StringBuilder();

  /** Adds a heading or a paragraph, and wraps it. */
  public void paragraph(String format, Object... arguments) {
    addBlankLine();
    int lineStart = text.length();
    for (String word : format(format, arguments).strip().split("\\s+", -1)) {
      if (text.length() - lineStart + word.length() >= WIDTH) {
        lineStart = text.append('\n').length();
      }
      text.append(text.length() == lineStart ? "" : " ").append(word);
    }
    text.append('\n');
  }

  /**
   * Begins a table.
   *
   * @param textColumns the number of leading text columns; the remaining columns are numeric and
   *     right-aligned
   */
  public void table(int textColumns, String... headings) {
    addBlankLine();
    row(headings);
    List<String> alignments = new ArrayList<>(Collections.nCopies(textColumns, "---"));
    alignments.addAll(Collections.nCopies(headings.length - textColumns, "---:"));
    row(alignments.toArray(String[]::new));
  }

  public void row(String... cells) {
    text.append("| ").append(String.join(" | ", cells)).append(" |\n");
  }

  private void addBlankLine() {
    text.append(text.isEmpty() ? "" : "\n");
  }

  static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }

  /** Joins a non-empty list as a sentence does: "a, b and c". */
  static String enumerate(List<String> items) {
    List<String> leading = items.subList(0, items.size() - 1);
    return (leading.isEmpty() ? "" : String.join(", ", leading) + " and ") + items.getLast();
  }

  /**
   * Formats a number with at least about three significant digits: 0.72, 3.14, 31.4, 314, 31,416.
   */
  public static String formatNumber(double value) {
    return format(value < 9.995 ? "%.2f" : value < 99.95 ? "%.1f" : "%,.0f", value);
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
