package dev.flotilla.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Shrinks a key's non-linearizable history to a small counterexample. Each step only removes
 * information, so a violation in the result is also a violation in the original history:
 *
 * <ul>
 *   <li>The history is truncated at the first response that cannot be linearized. Binary search
 *       finds that response, because every prefix of a linearizable history is linearizable.
 *   <li>Responses are removed as long as the history stays non-linearizable. A write without its
 *       response becomes indeterminate (it may or may not have taken effect), and a read is
 *       dropped.
 * </ul>
 */
final class Explanation {
  private static final long MAX_TRIAL_STEPS = 20_000;
  private static final long MAX_TOTAL_STEPS = 500_000;

  private final String key;
  private final List<RecordedOperation> operations;
  private final long maxSteps;
  private long trialSteps;

  /**
   * Creates a shrinker.
   *
   * @param operations a non-linearizable history
   * @param maxSteps a search budget that suffices to prove the violation
   */
  Explanation(String key, List<RecordedOperation> operations, long maxSteps) {
    this.key = key;
    this.operations = operations;
    this.maxSteps = maxSteps;
  }

  Verdict.Violation violation() {
    List<RecordedOperation> byReturn =
        operations.stream()
            .filter(operation -> !operation.isOpen())
            .sorted(Comparator.comparingLong(RecordedOperation::returnNanos))
            .toList();
    int low = 0;
    int high = byReturn.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isImpossible(until(byReturn.get(middle).returnNanos()), maxSteps)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    RecordedOperation culprit = byReturn.get(high);
    List<RecordedOperation> all = until(culprit.returnNanos());
    trialSteps = 0;
    List<RecordedOperation> reduced = minimise(all, culprit);
    List<RecordedOperation> because =
        reduced.stream().filter(operation -> !operation.isOpen()).toList();
    return new Verdict.Violation(key, culprit, because, text(all, reduced, culprit));
  }

  /** Returns the history as it was known at the given time. */
  private List<RecordedOperation> until(long nanos) {
    List<RecordedOperation> known = new ArrayList<>();
    for (RecordedOperation operation : operations) {
      if (operation.callNanos() <= nanos) {
        addKnownOrOpen(operation.returnNanos() <= nanos, operation, known);
      }
    }
    return known;
  }

  private static void addKnownOrOpen(
      boolean known, RecordedOperation operation, List<RecordedOperation> into) {
    if (known) {
      into.add(operation);
    } else if (!operation.action().isRead()) {
      into.add(operation.opened());
    }
  }

  /**
   * Removes responses in chunks of decreasing size, as in delta debugging, so that a long history
   * needs few trials.
   */
  private List<RecordedOperation> minimise(List<RecordedOperation> all, RecordedOperation culprit) {
    List<RecordedOperation> reduced = all;
    for (int piece = Math.max(1, all.size() / 2); ; piece /= 2) {
      for (int from = 0; from < all.size(); from += piece) {
        List<RecordedOperation> candidate =
            without(reduced, all.subList(from, Math.min(all.size(), from + piece)), culprit);
        if (isImpossible(candidate, trialBudget())) {
          reduced = candidate;
        }
      }
      if (piece == 1) {
        return reduced;
      }
    }
  }

  private static List<RecordedOperation> without(
      List<RecordedOperation> reduced, List<RecordedOperation> piece, RecordedOperation culprit) {
    Set<Integer> removedIds = new HashSet<>();
    piece.forEach(operation -> removedIds.add(operation.id()));
    removedIds.remove(culprit.id());
    List<RecordedOperation> candidate = new ArrayList<>();
    for (RecordedOperation operation : reduced) {
      addKnownOrOpen(!removedIds.contains(operation.id()), operation, candidate);
    }
    return candidate;
  }

  private long trialBudget() {
    return Math.min(MAX_TRIAL_STEPS, MAX_TOTAL_STEPS - trialSteps);
  }

  private boolean isImpossible(List<RecordedOperation> operations, long maxSteps) {
    Search<?> search = new Search<>(Model.of(operations.getFirst().action()), operations);
    Search.Result result = search.run(maxSteps);
    trialSteps += Math.min(search.steps(), maxSteps);
    return result == Search.Result.IMPOSSIBLE;
  }

  private String text(
      List<RecordedOperation> all, List<RecordedOperation> reduced, RecordedOperation culprit) {
    long origin = all.getFirst().callNanos();
    String others =
        reduced.stream()
            .filter(operation -> !operation.isOpen() && operation.id() != culprit.id())
            .map(operation -> "  " + operation.describe(origin) + "\n")
            .collect(Collectors.joining());
    long open = reduced.stream().filter(RecordedOperation::isOpen).count();
    String commands = open + (open == 1 ? " other command" : " other commands");
    return """
    not linearizable: key %s; no order explains the answer
      %s
    together with (milliseconds of call and return)
    %sregardless of %s that may or may not have taken effect by then; \
    %d operations until then in all\
    """
        .formatted(key, culprit.describe(origin), others, commands, all.size());
  }
}
