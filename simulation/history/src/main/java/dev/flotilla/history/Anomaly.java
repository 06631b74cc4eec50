package dev.flotilla.history;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Something in a history of transactions that no serial order explains.
 *
 * @param transactions those that show it; of a cycle, in its order
 */
public record Anomaly(Kind kind, String text, List<RecordedTransaction> transactions) {

  public enum Kind {
    /** A list has an element twice. */
    DOUBLED,
    /** An append was acknowledged, and neither a later read nor any other has it. */
    LOST,
    /** A list has an element of a refused transaction. */
    FROM_REFUSED,
    /** A list has an element that nobody appended to it. */
    NEVER_APPENDED,
    /** Of two reads of a key, neither is the beginning of the other. */
    FORKED,
    /** A list does not have the appends of one transaction together and in their order. */
    TORN,
    /** A read does not end with its transaction's earlier appends, or has a later one. */
    OWN_WRITES,
    /** Each of some transactions must come before the next, and the last before the first. */
    CYCLE
  }

  public Anomaly {
    transactions = List.copyOf(transactions);
  }

  @Override
  public String toString() {
    return transactions.stream()
        .map(transaction -> "\n    " + transaction.describe())
        .collect(Collectors.joining("", kind + ": " + text, ""));
  }
}
