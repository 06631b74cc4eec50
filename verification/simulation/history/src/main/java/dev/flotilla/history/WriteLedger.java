package dev.flotilla.history;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Detects lost and duplicated writes, like Jepsen's set test. Each write adds a unique element, and
 * the outcomes reported to clients are compared with a final read of all elements. This check
 * scales to millions of elements, whereas the linearizability search handles hundreds. This class
 * is thread-safe.
 */
public final class WriteLedger {
  private enum WriteOutcome {
    OK,
    REFUSED,
    UNKNOWN
  }

  private final Map<String, WriteOutcome> outcomes = new TreeMap<>();

  /**
   * The differences between the reported outcomes and the final read.
   *
   * @param lost the elements that were acknowledged but are absent
   * @param duplicated the elements that are present more than once
   * @param refusedButPresent the elements that are present although their write was rejected
   * @param neverWritten the elements that are present but were never written
   */
  public record Findings(
      int acked,
      List<String> lost,
      List<String> duplicated,
      List<String> refusedButPresent,
      List<String> neverWritten) {
    public boolean isClean() {
      return lost.isEmpty()
          && duplicated.isEmpty()
          && refusedButPresent.isEmpty()
          && neverWritten.isEmpty();
    }
  }

  /** Records that the write was acknowledged. */
  public void recordAcked(String element) {
    recordOutcome(element, WriteOutcome.OK);
  }

  /** Records that the write was rejected, and must therefore never take effect. */
  public void recordRefused(String element) {
    recordOutcome(element, WriteOutcome.REFUSED);
  }

  /** Records that the outcome of the write is unknown. */
  public void recordUnknown(String element) {
    recordOutcome(element, WriteOutcome.UNKNOWN);
  }

  private synchronized void recordOutcome(String element, WriteOutcome outcome) {
    if (outcomes.put(element, outcome) != null) {
      throw new IllegalArgumentException(element + " was written twice");
    }
  }

  /** Returns all elements that a client tried to write, in ascending order. */
  public synchronized List<String> elements() {
    return List.copyOf(outcomes.keySet());
  }

  public synchronized int ackedCount() {
    return (int) outcomes.values().stream().filter(WriteOutcome.OK::equals).count();
  }

  /**
   * Compares the recorded outcomes with the final read.
   *
   * @param occurrences the number of occurrences of each element; an element without an entry is
   *     absent
   */
  public synchronized Findings check(Map<String, Integer> occurrences) {
    Predicate<String> present = element -> occurrences.getOrDefault(element, 0) > 0;
    return new Findings(
        ackedCount(),
        select(outcomes.keySet(), e -> outcomes.get(e) == WriteOutcome.OK && !present.test(e)),
        select(outcomes.keySet(), e -> occurrences.getOrDefault(e, 0) > 1),
        select(outcomes.keySet(), e -> outcomes.get(e) == WriteOutcome.REFUSED && present.test(e)),
        select(occurrences.keySet(), e -> !outcomes.containsKey(e) && present.test(e)));
  }

  private static List<String> select(Collection<String> elements, Predicate<String> wanted) {
    return elements.stream().filter(wanted).sorted().toList();
  }
}
