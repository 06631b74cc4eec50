package dev.flotilla.transfer;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The account of one copy. Every source and target records each {@link CopyOutcome} here, and a
 * command takes its summary and its exit code from nothing else. It is not thread-safe.
 */
public final class CopyReport {
  private final String omissionLabel;
  private final Consumer<String> output;
  private final long[] totals = new long[CopyOutcome.values().length];
  private final Set<CopyOutcome> accepted = EnumSet.noneOf(CopyOutcome.class);
  private long libraries;

  /** Creates an empty report. An omitted key's line begins with a label like "not imported". */
  public CopyReport(String omissionLabel, Consumer<String> output) {
    this.omissionLabel = omissionLabel;
    this.output = output;
  }

  /** Returns a report that prints nothing, for a trial run. */
  public static CopyReport silent() {
    return new CopyReport("", _ -> {});
  }

  /** Declares that the user asked for an outcome, so that it does not fail the copy. */
  public void accept(CopyOutcome outcome) {
    accepted.add(outcome);
  }

  /** Records an outcome without a line. */
  public void count(CopyOutcome outcome) {
    count(outcome, 1);
  }

  public void count(CopyOutcome outcome, long keys) {
    totals[outcome.ordinal()] += keys;
  }

  /** Records a function library that was copied, which does not count as a key. */
  public void countLibrary() {
    libraries++;
  }

  /** Records an outcome, and prints a line that says what it concerns and why. */
  public void add(CopyOutcome outcome, String subject, String reason) {
    count(outcome);
    output.accept("%s: %s: %s".formatted(label(outcome), subject, reason));
  }

  /** Records that something was left out. */
  public void omit(String subject, String reason) {
    add(CopyOutcome.LEFT_OUT, subject, reason);
  }

  /** Records that the target has another value under this name, and keeps it. */
  public void keep(String subject) {
    count(CopyOutcome.KEPT);
    output.accept("exists already: " + subject);
  }

  /** Records a kept key that may differ. That is no failure if the user asked to keep keys. */
  public void keepUncompared(String subject, String reason) {
    add(
        accepted.contains(CopyOutcome.KEPT) ? CopyOutcome.KEPT : CopyOutcome.UNKNOWN,
        subject,
        reason);
  }

  /** Prints advice. Anything that is missing, inexact or unknown needs {@link #add} instead. */
  public void printNotice(String line) {
    output.accept(line);
  }

  public long total(CopyOutcome outcome) {
    return totals[outcome.ordinal()];
  }

  public long libraries() {
    return libraries;
  }

  /** Returns the number of outcomes that make the copy incomplete. */
  public long failures() {
    return Arrays.stream(CopyOutcome.values())
        .filter(outcome -> outcome.isFailure() && !accepted.contains(outcome))
        .mapToLong(this::total)
        .sum();
  }

  /** Returns whether the command may exit with code 0. */
  public boolean isComplete() {
    return failures() == 0;
  }

  /** Returns one line with all totals. The {@code verb}, such as "written", follows the first. */
  public String summary(String verb) {
    StringBuilder line =
        new StringBuilder("%,d keys %s".formatted(total(CopyOutcome.COPIED), verb));
    for (CopyOutcome outcome : EnumSet.complementOf(EnumSet.of(CopyOutcome.COPIED))) {
      line.append(formatCount(total(outcome), label(outcome)));
      if (outcome == CopyOutcome.EXPIRED) {
        line.append(formatCount(libraries, libraries == 1 ? "library" : "libraries"));
      }
    }
    return line.toString();
  }

  /**
   * Returns the totals for {@code -o json}. The field {@code kept} counts all keys that the target
   * had and that were not written, of which some are {@code equal}.
   */
  public Map<String, Object> document(String omissionField) {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("written", total(CopyOutcome.COPIED));
    document.put("kept", total(CopyOutcome.KEPT) + total(CopyOutcome.EQUAL));
    document.put("equal", total(CopyOutcome.EQUAL));
    document.put("expired", total(CopyOutcome.EXPIRED));
    document.put("internal", total(CopyOutcome.INTERNAL));
    document.put("libraries", libraries);
    document.put("changed", total(CopyOutcome.CHANGED));
    document.put(omissionField, total(CopyOutcome.LEFT_OUT));
    document.put("unknown", total(CopyOutcome.UNKNOWN));
    return document;
  }

  private String label(CopyOutcome outcome) {
    return switch (outcome) {
      case COPIED -> "copied";
      case EQUAL -> "equal";
      case EXPIRED -> "expired";
      case INTERNAL -> "internal";
      case KEPT -> "kept as they were";
      case CHANGED -> "changed on the way";
      case LEFT_OUT -> omissionLabel;
      case UNKNOWN -> "unknown";
    };
  }

  /** Formats an additional count for a summary, or returns an empty string if the count is 0. */
  public static String formatCount(long count, String label) {
    return count == 0 ? "" : ", %,d %s".formatted(count, label);
  }
}
