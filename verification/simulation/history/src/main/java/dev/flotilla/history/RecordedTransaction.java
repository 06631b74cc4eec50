package dev.flotilla.history;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A list-append transaction as its client observed it, including retries that the cluster
 * deduplicates. A read or write outside a transaction is recorded as a transaction on one key.
 *
 * <p>Flotilla's values are opaque, so a client appends by reading a list and writing the longer
 * list on the condition that the key has not changed. This is recorded as a {@link Read} and an
 * {@link Append} in the transaction that contains the write.
 *
 * @param id an id that is unique within a history
 * @param steps the reads and appends in order, without reads that got no response
 * @param returnNanos the time of the response, or {@link RecordedOperation#NEVER} if the outcome is
 *     unknown
 */
public record RecordedTransaction(
    int id, List<Access> steps, long callNanos, long returnNanos, TxnOutcome outcome) {

  /** A transaction's read of or append to one key. */
  public sealed interface Access {
    String key();
  }

  /** A read of a whole list. An absent key reads as an empty list. */
  public record Read(String key, List<String> elements) implements Access {
    private static final int MAX_SHOWN_ELEMENTS = 4;

    public Read {
      elements = List.copyOf(elements);
    }

    @Override
    public String toString() {
      int hidden = Math.max(0, elements.size() - MAX_SHOWN_ELEMENTS);
      return "read %s = [%s%s]"
          .formatted(
              key,
              hidden == 0 ? "" : "(" + hidden + " more) ",
              String.join(" ", elements.subList(hidden, elements.size())));
    }
  }

  /** An append of an element that no other append in the history adds to this key. */
  public record Append(String key, String element) implements Access {
    @Override
    public String toString() {
      return "append " + element + " to " + key;
    }
  }

  /** The transaction's outcome as the client observed it. */
  public enum TxnOutcome {
    COMMITTED,
    /** The transaction had no effect and never will have one. No guarantee applies to its reads. */
    REFUSED,
    /**
     * The transaction may take effect at any time after its invocation, or never. Its reads must be
     * consistent only if it does.
     */
    UNKNOWN
  }

  public RecordedTransaction {
    steps = List.copyOf(steps);
    if (returnNanos < callNanos) {
      throw new IllegalArgumentException("an answer before its call: transaction " + id);
    }
    if ((outcome == TxnOutcome.UNKNOWN) != (returnNanos == RecordedOperation.NEVER)) {
      throw new IllegalArgumentException("unknown means without a return: transaction " + id);
    }
  }

  String name() {
    return "T" + id;
  }

  /** Returns a one-line description, with times in milliseconds. */
  String describe() {
    return String.format(
        Locale.ROOT,
        "%s, %.3f to %s, %s: %s",
        name(),
        callNanos / 1e6,
        outcome == TxnOutcome.UNKNOWN
            ? "..."
            : String.format(Locale.ROOT, "%.3f", returnNanos / 1e6),
        outcome.name().toLowerCase(Locale.ROOT),
        steps.stream().map(Access::toString).collect(Collectors.joining(", ")));
  }
}
