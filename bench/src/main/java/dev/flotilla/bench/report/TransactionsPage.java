package dev.flotilla.bench.report;

import java.util.TreeMap;

/**
 * Renders a Markdown table that compares the results of {@code bench/run transactions} with their
 * performance targets.
 */
public final class TransactionsPage {
  private TransactionsPage() {}

  public static String targets(StoredRun run) {
    MarkdownText text = new MarkdownText();
    text.paragraph("### Targets");
    SpeedTarget.table(text, SpeedTarget.TRANSACTIONS, run);
    new TreeMap<>(run.conditions().versions())
        .forEach((name, version) -> text.paragraph("The version of %s is %s.", name, version));
    return text.toString();
  }
}
