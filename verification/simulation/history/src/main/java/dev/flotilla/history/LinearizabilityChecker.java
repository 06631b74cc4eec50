package dev.flotilla.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks a history for linearizability, key by key and in rounds. Every key first gets a small
 * budget of search steps, and undecided keys get a larger one in the next round. An easy violation
 * is thus found before a hard key uses up the time.
 */
public final class LinearizabilityChecker {

  /**
   * Limits the cost of a search. A step tries to linearize one operation, and retains at most about
   * a hundred bytes.
   *
   * @param firstSteps the number of steps per key in the first round
   * @param growth the factor by which the budget grows in each round
   */
  public record Budget(long firstSteps, int growth, int rounds) {
    public static final Budget DEFAULT =
        new Budget(/* firstSteps= */ 20_000, /* growth= */ 10, /* rounds= */ 3);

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
      List<Map.Entry<String, List<RecordedOperation>>> stillUndecided = new ArrayList<>();
      for (Map.Entry<String, List<RecordedOperation>> key : undecided) {
        List<RecordedOperation> operations = key.getValue();
        LinearizationSearch<?> search =
            new LinearizationSearch<>(Model.of(operations.getFirst().action()), operations);
        LinearizationSearch.Result result = search.run(maxSteps);
        steps += search.steps();
        switch (result) {
          case LINEARIZABLE -> {}
          case NOT_LINEARIZABLE -> {
            return new CounterexampleShrinker(key.getKey(), operations, maxSteps).shrink();
          }
          case BUDGET_EXCEEDED -> stillUndecided.add(key);
        }
      }
      undecided = stillUndecided;
    }
    return undecided.isEmpty()
        ? new Verdict.Linearizable(history.byKey().size(), history.size(), steps)
        : new Verdict.BudgetExceeded(undecided.stream().map(Map.Entry::getKey).toList(), maxSteps);
  }
}
