package dev.flotilla.history;

import java.util.Locale;

/**
 * One client operation in a history that is checked for linearizability. Retries with the same
 * client id and sequence number count as one operation, from the first invocation to the last
 * response.
 *
 * @param id the position in invocation order, which is unique within a history
 * @param process the id of a sequential client. A process's operations do not overlap, and only the
 *     last may have an unknown outcome
 * @param callNanos a time before the first byte was sent
 * @param returnNanos a time after the response was decoded, or {@link #NEVER} if the outcome is
 *     unknown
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
    if ((completion instanceof Completion.Indeterminate) != (returnNanos == NEVER)) {
      throw new IllegalArgumentException("open means without a return: operation " + id);
    }
  }

  boolean isIndeterminate() {
    return completion instanceof Completion.Indeterminate;
  }

  /** Returns a copy with an unknown outcome, which is a weaker constraint. */
  RecordedOperation asIndeterminate() {
    return withCompletion(NEVER, Completion.INDETERMINATE);
  }

  RecordedOperation withCompletion(long atNanos, Completion newCompletion) {
    return new RecordedOperation(id, process, key, action, callNanos, atNanos, newCompletion);
  }

  /** Returns a one-line description, with times in milliseconds since {@code originNanos}. */
  String describe(long originNanos) {
    String end = isIndeterminate() ? "..." : formatMillis(returnNanos - originNanos);
    String outcome =
        switch (completion) {
          case Completion.Ok ok -> ok.answer().describe();
          case Completion.Refused _ -> "refused";
          case Completion.Indeterminate _ -> "?";
        };
    return "%10s %10s  process %-3d %s -> %s"
        .formatted(formatMillis(callNanos - originNanos), end, process, action.describe(), outcome);
  }

  private static String formatMillis(long nanos) {
    return String.format(Locale.ROOT, "%.3f", nanos / 1e6);
  }
}
