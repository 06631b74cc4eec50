package dev.flotilla.history;

import java.util.List;

/** The result of checking a history. Only {@link Linearizable} is a pass. */
public sealed interface Verdict {

  default boolean passed() {
    return this instanceof Linearizable;
  }

  /**
   * The answers on every key can be explained.
   *
   * @param steps total number of search steps
   */
  record Linearizable(int keys, int operations, long steps) implements Verdict {}

  /**
   * No order explains the answers on this key.
   *
   * @param culprit the first answer, by time of return, that cannot be explained
   * @param because a small set of answers that contradict each other, in the order of calls; the
   *     culprit is among them
   * @param explanation all of it as readable text
   */
  record Violation(
      String key, RecordedOperation culprit, List<RecordedOperation> because, String explanation)
      implements Verdict {
    public Violation {
      because = List.copyOf(because);
    }
  }

  /**
   * The search reached its limit. The history is undecided, and the run counts as failed.
   *
   * @param keys the undecided keys
   * @param steps for each key in the last round
   */
  record BudgetExceeded(List<String> keys, long steps) implements Verdict {
    public BudgetExceeded {
      keys = List.copyOf(keys);
    }
  }
}
