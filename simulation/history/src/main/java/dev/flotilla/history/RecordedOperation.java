package dev.flotilla.history;

import java.util.Locale;

/**
 * One operation of one client, retries included. All attempts with the same (client, seq) are one
 * operation, from the first call to the last answer.
 *
 * @param id position in the order of calls; unique within a history
 * @param process the operations of a process do not overlap, and an open one is its last
 * @param callNanos before the first byte is sent
 * @param returnNanos after the answer is decoded; {@link #NEVER} when open
 */
public record RecordedOperation(
    int id,
    int process,
    String key,
    Action action,
    long callNanos,
    long returnNanos,
    Completion completion) {

  public static final long NEVER = Long.MAX_VALUE;

  public RecordedOperation {
    if (returnNanos < callNanos) {
      throw new IllegalArgumentException("an answer before its call: operation " + id);
    }
    if ((completion instanceof Completion.Open) != (returnNanos == NEVER)) {
      throw new IllegalArgumentException("open means without a return: operation " + id);
    }
  }

  boolean isOpen() {
    return completion instanceof Completion.Open;
  }

  /** The same operation with an unknown outcome, which is a weaker constraint. */
  RecordedOperation opened() {
    return ended(NEVER, Completion.OPEN);
  }

  RecordedOperation ended(long atNanos, Completion how) {
    return new RecordedOperation(id, process, key, action, callNanos, atNanos, how);
  }

  /** A line of readable text, with times in milliseconds since the given moment. */
  String describe(long originNanos) {
    String end = isOpen() ? "..." : millis(returnNanos - originNanos);
    String outcome =
        switch (completion) {
          case Completion.Ok ok -> ok.answer().describe();
          case Completion.Refused _ -> "refused";
          case Completion.Open _ -> "?";
        };
    return "%10s %10s  process %-3d %s -> %s"
        .formatted(millis(callNanos - originNanos), end, process, action.describe(), outcome);
  }

  private static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.3f", nanos / 1e6);
  }
}
