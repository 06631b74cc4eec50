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
final class CounterexampleShrinker {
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
  CounterexampleShrinker(String key, List<RecordedOperation> operations, long maxSteps) {
    this.key = key;
    this.operations = operations;
    this.maxSteps = maxSteps;
  }

  Verdict.Violation shrink() {
    List<RecordedOperation> byReturn =
        operations.stream()
            .filter(operation -> !operation.isIndeterminate())
            .sorted(Comparator.comparingLong(RecordedOperation::returnNanos))
            .toList();
    int low = 0;
    int high = byReturn.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isNonLinearizable(prefixAt(byReturn.get(middle).returnNanos()), maxSteps)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    RecordedOperation culprit = byReturn.get(high);
    List<RecordedOperation> all = prefixAt(culprit.returnNanos());
    trialSteps = 0;
    List<RecordedOperation> reduced = minimise(all, culprit);
    List<RecordedOperation> witnesses =
        reduced.stream().filter(operation -> !operation.isIndeterminate()).toList();
    return new Verdict.Violation(key, culprit, witnesses, formatReport(all, reduced, culprit));
  }

  /** Returns the history as it was known at the given time. */
  private List<RecordedOperation> prefixAt(long nanos) {
    List<RecordedOperation> prefix = new ArrayList<>();
    for (RecordedOperation operation : operations) {
      if (operation.callNanos() <= nanos) {
        addOperation(operation.returnNanos() <= nanos, operation, prefix);
      }
    }
    return prefix;
  }

  private static void addOperation(
      boolean keepResponse, RecordedOperation operation, List<RecordedOperation> into) {
    if (keepResponse) {
      into.add(operation);
    } else if (!operation.action().isRead()) {
      into.add(operation.asIndeterminate());
    }
  }

  /**
   * Removes responses in chunks of decreasing size, as in delta debugging, so that a long history
   * needs few trials.
   */
  private List<RecordedOperation> minimise(List<RecordedOperation> all, RecordedOperation culprit) {
    List<RecordedOperation> reduced = all;
    for (int chunkSize = Math.max(1, all.size() / 2); ; chunkSize /= 2) {
      for (int from = 0; from < all.size(); from += chunkSize) {
        List<RecordedOperation> candidate =
            withoutResponses(
                reduced, all.subList(from, Math.min(all.size(), from + chunkSize)), culprit);
        if (isNonLinearizable(candidate, trialBudget())) {
          reduced = candidate;
        }
      }
      if (chunkSize == 1) {
        return reduced;
      }
    }
  }

  private static List<RecordedOperation> withoutResponses(
      List<RecordedOperation> reduced, List<RecordedOperation> chunk, RecordedOperation culprit) {
    Set<Integer> removedIds = new HashSet<>();
    chunk.forEach(operation -> removedIds.add(operation.id()));
    removedIds.remove(culprit.id());
    List<RecordedOperation> candidate = new ArrayList<>();
    for (RecordedOperation operation : reduced) {
      addOperation(!removedIds.contains(operation.id()), operation, candidate);
    }
    return candidate;
  }

  private long trialBudget() {
    return Math.min(MAX_TRIAL_STEPS, MAX_TOTAL_STEPS - trialSteps);
  }

  private boolean isNonLinearizable(List<RecordedOperation> operations, long maxSteps) {
    // The model is the key's sequential specification: a register or a list.
    LinearizationSearch<?> search =
        new LinearizationSearch<>(Model.of(operations.getFirst().action()), operations);
    LinearizationSearch.Result result = search.run(maxSteps);
    trialSteps += Math.min(search.steps(), maxSteps);
    return result == LinearizationSearch.Result.NOT_LINEARIZABLE;
  }

  private String formatReport(
      List<RecordedOperation> all, List<RecordedOperation> reduced, RecordedOperation culprit) {
    long origin = all.getFirst().callNanos();
    String others =
        reduced.stream()
            .filter(operation -> !operation.isIndeterminate() && operation.id() != culprit.id())
            .map(operation -> "  " + operation.describe(origin) + "\n")
            .collect(Collectors.joining());
    long indeterminate = reduced.stream().filter(RecordedOperation::isIndeterminate).count();
    String commands = indeterminate + (indeterminate == 1 ? " other command" : " other commands");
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
