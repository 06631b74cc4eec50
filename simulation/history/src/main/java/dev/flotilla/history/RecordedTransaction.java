package dev.flotilla.history;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * One transaction on lists as its client saw it, retries with the same number included. A plain
 * read or write is a transaction on one key.
 *
 * <p>Flotilla's values are opaque, so a client appends by reading a list and putting the longer
 * one, on the condition that the key has not changed. That is a {@link Read} and an {@link Append}
 * of the transaction that has the put.
 *
 * @param id unique within a history
 * @param steps in their order; a read that was never answered is left out
 * @param returnNanos {@link RecordedOperation#NEVER} when the outcome is unknown
 */
public record RecordedTransaction(
    int id, List<Access> steps, long callNanos, long returnNanos, Ending ending) {

  /** What a transaction does with one key. */
  public sealed interface Access {
    String key();
  }

  /**
   * @param elements the whole list; an absent key has none
   */
  public record Read(String key, List<String> elements) implements Access {
    private static final int SHOWN = 4;

    public Read {
      elements = List.copyOf(elements);
    }

    @Override
    public String toString() {
      int hidden = Math.max(0, elements.size() - SHOWN);
      return "read %s = [%s%s]"
          .formatted(
              key,
              hidden == 0 ? "" : "(" + hidden + " more) ",
              String.join(" ", elements.subList(hidden, elements.size())));
    }
  }

  /**
   * @param element no other append of the history gives it to this key
   */
  public record Append(String key, String element) implements Access {
    @Override
    public String toString() {
      return "append " + element + " to " + key;
    }
  }

  /** What the client was told. */
  public enum Ending {
    COMMITTED,
    /** It had no effect and never will have one. Its reads promise nothing. */
    REFUSED,
    /** It may take effect at any time after its call, or never. If it does, its reads hold. */
    UNKNOWN
  }

  public RecordedTransaction {
    steps = List.copyOf(steps);
    if (returnNanos < callNanos) {
      throw new IllegalArgumentException("an answer before its call: transaction " + id);
    }
    if ((ending == Ending.UNKNOWN) != (returnNanos == RecordedOperation.NEVER)) {
      throw new IllegalArgumentException("unknown means without a return: transaction " + id);
    }
  }

  String name() {
    return "T" + id;
  }

  /** A line of readable text, with times in milliseconds. */
  String describe() {
    return String.format(
        Locale.ROOT,
        "%s, %.3f to %s, %s: %s",
        name(),
        callNanos / 1e6,
        ending == Ending.UNKNOWN ? "..." : String.format(Locale.ROOT, "%.3f", returnNanos / 1e6),
        ending.name().toLowerCase(Locale.ROOT),
        steps.stream().map(Access::toString).collect(Collectors.joining(", ")));
  }
}
