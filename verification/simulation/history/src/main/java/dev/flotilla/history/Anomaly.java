package dev.flotilla.history;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A violation of strict serializability in a history of transactions that read lists and append
 * unique elements, as in Jepsen's Elle.
 *
 * @param transactions the transactions that exhibit the anomaly; for a cycle, in cycle order
 */
public record Anomaly(Kind kind, String text, List<RecordedTransaction> transactions) {

  public enum Kind {
    /** A list contains an element twice. */
    DOUBLED,
    /** An acknowledged append is missing from a later read, and appears in no other read either. */
    LOST,
    /** A list contains an element of a rejected transaction (an aborted read). */
    FROM_REFUSED,
    /** A list contains an element that no transaction appended to it. */
    NEVER_APPENDED,
    /** Two reads of a key have diverged: neither list is a prefix of the other. */
    FORKED,
    /** One transaction's appends to a list are not contiguous and in order. */
    TORN,
    /** A read does not end with its own transaction's earlier appends, or contains a later one. */
    OWN_WRITES,
    /** The dependencies between transactions form a cycle. */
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
