package dev.flotilla.bench.report;

/** Says which targets the results of {@code bench/run} without a subcommand meet. */
public final class TargetsPage {
  private TargetsPage() {}

  public static String targets(StoredRun run) {
    MarkdownText text = new MarkdownText();
    text.paragraph("## Targets");
    SpeedTarget.table(text, SpeedTarget.ALL, run);
    return text.toString();
  }
}
