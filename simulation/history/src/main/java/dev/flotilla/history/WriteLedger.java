package dev.flotilla.history;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Compares the reported outcomes of writes with a final read of all elements. Scales to millions of
 * elements, while the linearizability search handles hundreds. Thread-safe.
 */
public final class WriteLedger {
  private enum WriteOutcome {
    OK,
    REFUSED,
    OPEN
  }

  private final Map<String, WriteOutcome> outcomes = new TreeMap<>();

  /**
   * @param lost acknowledged, but absent
   * @param doubled present more than once
   * @param revived present, although its write was refused
   * @param strange present, but never written
   */
  public record Findings(
      int acked,
      List<String> lost,
      List<String> doubled,
      List<String> revived,
      List<String> strange) {
    public boolean clean() {
      return lost.isEmpty() && doubled.isEmpty() && revived.isEmpty() && strange.isEmpty();
    }
  }

  /** The write was acknowledged. */
  public void acked(String element) {
    recordOutcome(element, WriteOutcome.OK);
  }

  /** The write was refused and must never take effect. */
  public void refused(String element) {
    recordOutcome(element, WriteOutcome.REFUSED);
  }

  /** The outcome of the write is unknown. */
  public void open(String element) {
    recordOutcome(element, WriteOutcome.OPEN);
  }

  private synchronized void recordOutcome(String element, WriteOutcome outcome) {
    if (outcomes.put(element, outcome) != null) {
      throw new IllegalArgumentException(element + " was written twice");
    }
  }

  /** All elements that a client tried to write, ascending. */
  public synchronized List<String> elements() {
    return List.copyOf(outcomes.keySet());
  }

  public synchronized int ackedCount() {
    return (int) outcomes.values().stream().filter(WriteOutcome.OK::equals).count();
  }

  /**
   * @param times how often each element is present; those left out are absent
   */
  public synchronized Findings judge(Map<String, Integer> times) {
    Predicate<String> present = element -> times.getOrDefault(element, 0) > 0;
    return new Findings(
        ackedCount(),
        select(outcomes.keySet(), e -> outcomes.get(e) == WriteOutcome.OK && !present.test(e)),
        select(outcomes.keySet(), e -> times.getOrDefault(e, 0) > 1),
        select(outcomes.keySet(), e -> outcomes.get(e) == WriteOutcome.REFUSED && present.test(e)),
        select(times.keySet(), e -> !outcomes.containsKey(e) && present.test(e)));
  }

  private static List<String> select(Collection<String> elements, Predicate<String> wanted) {
    return elements.stream().filter(wanted).sorted().toList();
  }
}
