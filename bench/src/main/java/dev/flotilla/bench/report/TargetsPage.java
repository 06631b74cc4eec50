package dev.flotilla.bench.report;

/**
 * Renders a Markdown table that compares the results of the default {@code bench/run} benchmark
 * with their performance targets.
 */
public final class TargetsPage {
  private TargetsPage() {}

  public static String targets(StoredRun run) {
    MarkdownText text = new MarkdownText();
    text.paragraph("## Targets");
    SpeedTarget.table(text, SpeedTarget.ALL, run);
    return text.toString();
  }
}
