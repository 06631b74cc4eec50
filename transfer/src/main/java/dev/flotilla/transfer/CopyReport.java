package dev.flotilla.transfer;

import java.util.function.Consumer;

/**
 * Counts the outcomes of the keys in an import or export, and prints a line for each key that could
 * not be copied.
 */
public final class CopyReport {
  private final String omission;
  private final Consumer<String> lines;
  private long written;
  private long kept;
  private long expired;
  private long libraries;
  private long failed;

  /**
   * Creates an empty report.
   *
   * @param omission the text that begins the line for an omitted key, such as "not imported"
   */
  public CopyReport(String omission, Consumer<String> lines) {
    this.omission = omission;
    this.lines = lines;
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
  public void keep(SourceKey key) {
    kept++;
    lines.accept("exists already: " + key.describe());
  }

  /** Reports an omitted key or Redis function library. The copy then counts as failed. */
  public void omit(String subject, String reason) {
    fail("%s: %s: %s".formatted(omission, subject, reason));
  }

  /** Prints a line about data that is missing or inexact. The copy then counts as failed. */
  public void fail(String line) {
    failed++;
    lines.accept(line);
  }

  /** Prints a line that does not change the result. */
  public void note(String line) {
    lines.accept(line);
  }

  public long written() {
    return written;
  }

  public long kept() {
    return kept;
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
        + clause(kept, "kept as they were")
        + clause(expired, "expired")
        + clause(libraries, libraries == 1 ? "library loaded" : "libraries loaded")
        + clause(failed, omission);
  }

  /** Formats an additional count for a summary, or returns an empty string if the count is 0. */
  public static String clause(long count, String what) {
    return count == 0 ? "" : ", %,d %s".formatted(count, what);
  }
}
