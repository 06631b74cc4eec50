package dev.flotilla.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks a history key by key, in rounds. Every key gets a small budget of steps first, and
 * undecided keys get more in the next round. So an easy violation is found before a hard key uses
 * up the time.
 */
public final class LinearizabilityChecker {

  /**
   * Limits the cost of a search. A step tries to place one operation, and retains at most about a
   * hundred bytes.
   *
   * @param firstSteps for each key in the first round
   * @param growth factor of the budget from round to round
   */
  public record Budget(long firstSteps, int growth, int rounds) {
    public static final Budget DEFAULT = new Budget(20_000, 10, 3);

    public Budget {
      if (firstSteps < 1 || growth < 2 || rounds < 1) {
        throw new IllegalArgumentException("a budget that allows nothing");
      }
    }
  }

  private final Budget budget;

  public LinearizabilityChecker(Budget budget) {
    this.budget = budget;
  }

  public Verdict check(History history) {
    List<Map.Entry<String, List<RecordedOperation>>> undecided =
        new ArrayList<>(history.byKey().entrySet());
    long steps = 0;
    long maxSteps = budget.firstSteps();
    for (int round = 0; round < budget.rounds(); round++) {
      if (round > 0) {
        maxSteps *= budget.growth();
      }
      List<Map.Entry<String, List<RecordedOperation>>> later = new ArrayList<>();
      for (Map.Entry<String, List<RecordedOperation>> key : undecided) {
        List<RecordedOperation> operations = key.getValue();
        Search<?> search = new Search<>(Model.of(operations.getFirst().action()), operations);
        Search.Result result = search.run(maxSteps);
        steps += search.steps();
        switch (result) {
          case EXPLAINED -> {}
          case IMPOSSIBLE -> {
            return new Explanation(key.getKey(), operations, maxSteps).violation();
          }
          case GIVEN_UP -> later.add(key);
        }
      }
      undecided = later;
    }
    return undecided.isEmpty()
        ? new Verdict.Linearizable(history.byKey().size(), history.size(), steps)
        : new Verdict.BudgetExceeded(undecided.stream().map(Map.Entry::getKey).toList(), maxSteps);
  }
}
