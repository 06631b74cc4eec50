package dev.flotilla.history;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A reference linearizability checker for a register: slow, simple, and independent of the real
 * checker. Tries every order of the operations and every possible revision of an indeterminate
 * write, without memoization or heuristics.
 */
final class BruteForce {
  private final List<RecordedOperation> operations;
  private final boolean[] placed;
  private final long highest;

  private BruteForce(List<RecordedOperation> operations) {
    this.operations = operations;
    this.placed = new boolean[operations.size()];
    long shown = 0;
    for (RecordedOperation operation : operations) {
      if (operation.completion() instanceof Completion.Ok ok) {
        shown =
            Math.max(
                shown,
                switch (ok.answer()) {
                  case Answer.Written written -> written.revision();
                  case Answer.ConditionFailed failed -> failed.revision();
                  case Answer.Found found -> found.revision();
                  default -> 0;
                });
      }
      if (operation.action() instanceof Action.Put put
          && put.condition() instanceof Condition.RevisionIs is) {
        shown = Math.max(shown, is.revision());
      }
    }
    this.highest = shown + operations.size() + 1;
  }

  static boolean isLegal(List<RecordedOperation> operations) {
    List<RecordedOperation> relevant =
        operations.stream()
            .filter(operation -> !(operation.completion() instanceof Completion.Refused))
            .filter(operation -> !(operation.isIndeterminate() && operation.action().isRead()))
            .toList();
    return new BruteForce(relevant).search(null, 0, 0);
  }

  private boolean search(@Nullable String value, long revision, long counter) {
    boolean complete = true;
    for (int i = 0; i < placed.length; i++) {
      complete &= placed[i] || operations.get(i).isIndeterminate();
    }
    if (complete) {
      return true;
    }
    for (int i = 0; i < placed.length; i++) {
      if (!placed[i] && nothingReturnedBefore(operations.get(i))) {
        placed[i] = true;
        boolean found = place(operations.get(i), value, revision, counter);
        placed[i] = false;
        if (found) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean nothingReturnedBefore(RecordedOperation candidate) {
    for (int i = 0; i < placed.length; i++) {
      if (!placed[i] && operations.get(i).returnNanos() < candidate.callNanos()) {
        return false;
      }
    }
    return true;
  }

  private boolean place(
      RecordedOperation operation, @Nullable String value, long revision, long counter) {
    Answer answer = operation.completion() instanceof Completion.Ok ok ? ok.answer() : null;
    if (operation.action() instanceof Action.Get) {
      Answer right = value == null ? new Answer.Absent() : new Answer.Found(value, revision);
      return right.equals(answer) && search(value, revision, counter);
    }
    Condition condition =
        operation.action() instanceof Action.Put put
            ? put.condition()
            : ((Action.Delete) operation.action()).condition();
    boolean holds =
        switch (condition) {
          case Condition.None _ -> true;
          case Condition.Absent _ -> value == null;
          case Condition.Present _ -> value != null;
          case Condition.RevisionIs is -> value != null && revision == is.revision();
        };
    if (!holds) {
      boolean told =
          answer == null || answer.equals(new Answer.ConditionFailed(value == null ? 0 : revision));
      return told && search(value, revision, counter);
    }
    String next = operation.action() instanceof Action.Put put ? put.value() : null;
    if (next == null && value == null) {
      boolean told = answer == null || answer.equals(new Answer.Written(0, false));
      return told && search(null, 0, counter);
    }
    for (long taken = counter + 1; taken <= highest; taken++) {
      boolean told = answer == null || answer.equals(new Answer.Written(taken, value != null));
      if (told && search(next, next == null ? 0 : taken, taken)) {
        return true;
      }
    }
    return false;
  }
}
