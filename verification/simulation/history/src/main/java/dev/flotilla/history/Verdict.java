package dev.flotilla.history;

import java.util.List;

/** The result of checking a history for linearizability. Only {@link Linearizable} is a pass. */
public sealed interface Verdict {

  default boolean passed() {
    return this instanceof Linearizable;
  }

  /**
   * The operations on every key have a valid linearization.
   *
   * @param steps the total number of search steps
   */
  record Linearizable(int keys, int operations, long steps) implements Verdict {}

  /**
   * The operations on one key have no valid linearization.
   *
   * @param culprit the first operation, by response time, that cannot be linearized
   * @param conflicting a small set of contradictory operations, including the culprit, in
   *     invocation order
   * @param explanation a readable description of the violation
   */
  record Violation(
      String key,
      RecordedOperation culprit,
      List<RecordedOperation> conflicting,
      String explanation)
      implements Verdict {
    public Violation {
      conflicting = List.copyOf(conflicting);
    }
  }

  /**
   * The search reached its step limit. The history is undecided, and the run counts as failed.
   *
   * @param keys the undecided keys
   * @param steps the number of search steps allowed per key in the last attempt; undecided keys are
   *     retried with growing limits
   */
  record BudgetExceeded(List<String> keys, long steps) implements Verdict {
    public BudgetExceeded {
      keys = List.copyOf(keys);
    }
  }
}
