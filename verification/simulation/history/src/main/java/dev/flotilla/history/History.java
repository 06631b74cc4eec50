package dev.flotilla.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The input of the linearizability check: client operations grouped by key, in invocation order.
 * Rejected operations and reads without a response are omitted, because they constrain no other
 * response.
 */
public final class History {
  private final Map<String, List<RecordedOperation>> byKey = new TreeMap<>();

  /**
   * Creates a history. As in Jepsen, a process is one sequential client.
   *
   * @throws IllegalArgumentException if the history is ill-formed: a process's operations overlap,
   *     a process continues after an operation with an unknown outcome, or the same value is
   *     written to a key twice
   */
  public History(List<RecordedOperation> operations) {
    List<RecordedOperation> ordered = new ArrayList<>(operations);
    ordered.sort(
        Comparator.comparingLong(RecordedOperation::callNanos)
            .thenComparing(RecordedOperation::id));
    rejectOverlaps(ordered);
    for (RecordedOperation operation : ordered) {
      boolean irrelevant =
          operation.completion() instanceof Completion.Refused
              || (operation.isIndeterminate() && operation.action().isRead());
      if (!irrelevant) {
        byKey.computeIfAbsent(operation.key(), _ -> new ArrayList<>()).add(operation);
      }
    }
    byKey.forEach(History::rejectRepeatedValues);
  }

  /** Returns each key's operations in invocation order, sorted by key. */
  public Map<String, List<RecordedOperation>> byKey() {
    return byKey;
  }

  /** Returns the number of operations to check. */
  public int size() {
    return byKey.values().stream().mapToInt(List::size).sum();
  }

  private static void rejectOverlaps(List<RecordedOperation> ordered) {
    Map<Integer, Long> lastReturnNanos = new HashMap<>();
    for (RecordedOperation operation : ordered) {
      Long previousReturn = lastReturnNanos.put(operation.process(), operation.returnNanos());
      if (previousReturn != null && operation.callNanos() < previousReturn) {
        throw new IllegalArgumentException(
            "process " + operation.process() + " did two things at once: " + operation);
      }
    }
  }

  private static void rejectRepeatedValues(String key, List<RecordedOperation> operations) {
    Set<String> seen = new HashSet<>();
    for (RecordedOperation operation : operations) {
      String written =
          switch (operation.action()) {
            case Action.Put put -> put.value();
            case Action.Append append -> append.element();
            case Action.Delete _, Action.Get _, Action.Increment _, Action.ReadList _ -> null;
          };
      if (written != null && !seen.add(written)) {
        throw new IllegalArgumentException(key + " is given " + written + " twice");
      }
    }
  }
}
