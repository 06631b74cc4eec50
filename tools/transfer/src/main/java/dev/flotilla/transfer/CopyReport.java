package dev.flotilla.transfer;

import java.util.function.Consumer;

/**
 * Counts the outcomes of the keys in an import or export, and prints a line for each key that could
 * not be copied.
 */
public final class CopyReport {
  private final String omissionLabel;
  private final Consumer<String> output;
  private long written;
  private long keptExisting;
  private long expired;
  private long libraries;
  private long failed;

  /** Creates an empty report. An omitted key's line begins with a label like "not imported". */
  public CopyReport(String omissionLabel, Consumer<String> output) {
    this.omissionLabel = omissionLabel;
    this.output = output;
  }

  public void countWritten() {
    written++;
  }

  public void countExpired() {
    expired++;
  }

  public void countLibrary() {
    libraries++;
  }

  /** Reports a key that already exists in the destination and is left unchanged. */
  public void reportExisting(SourceKey key) {
    keptExisting++;
    output.accept("exists already: " + key.describe());
  }

  /** Reports an omitted key or Redis function library. The copy then counts as failed. */
  public void omit(String subject, String reason) {
    fail("%s: %s: %s".formatted(omissionLabel, subject, reason));
  }

  /** Prints a line about data that is missing or inexact. The copy then counts as failed. */
  public void fail(String line) {
    failed++;
    output.accept(line);
  }

  /** Prints a line that does not change the result. */
  public void printNotice(String line) {
    output.accept(line);
  }

  public long written() {
    return written;
  }

  public long keptExisting() {
    return keptExisting;
  }

  public long expired() {
    return expired;
  }

  public long libraries() {
    return libraries;
  }

  public long failed() {
    return failed;
  }

  public String summary() {
    return "%,d keys written".formatted(written)
        + formatCount(keptExisting, "kept as they were")
        + formatCount(expired, "expired")
        + formatCount(libraries, libraries == 1 ? "library loaded" : "libraries loaded")
        + formatCount(failed, omissionLabel);
  }

  /** Formats an additional count for a summary, or returns an empty string if the count is 0. */
  public static String formatCount(long count, String label) {
    return count == 0 ? "" : ", %,d %s".formatted(count, label);
  }
}
