package dev.flotilla.history;

import static dev.flotilla.history.HistoryBuilder.created;
import static dev.flotilla.history.HistoryBuilder.found;
import static dev.flotilla.history.HistoryBuilder.get;
import static dev.flotilla.history.HistoryBuilder.put;
import static dev.flotilla.history.HistoryBuilder.replaced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LinearizabilityCheckerTest {
  private static final LinearizabilityChecker CHECKER =
      new LinearizabilityChecker(LinearizabilityChecker.Budget.DEFAULT);

  @Test
  void aViolationNamesTheCulpritAndOnlyTheConflictingOperations() {
    HistoryBuilder told = HistoryBuilder.nothing();
    for (int i = 1; i <= 50; i++) {
      Answer written = i == 1 ? created(1) : replaced(i);
      told.ok(20 * i, 20 * i + 9, put("v" + i), written);
      told.ok(20 * i + 10, 20 * i + 19, get(), found("v" + i, i));
    }
    told.ok(2_000, 2_010, get(), found("v49", 49));
    told.ok(2_020, 2_030, get(), found("v50", 50));
    Verdict verdict = CHECKER.check(told.history());
    assertThat(verdict)
        .isInstanceOfSatisfying(
            Verdict.Violation.class,
            violation -> {
              assertThat(violation.culprit().id()).isEqualTo(101);
              assertThat(violation.conflicting()).hasSize(2);
              assertThat(violation.explanation())
                  .contains("no order explains the answer")
                  .contains("get -> found v49 @49")
                  .doesNotContain("v48");
            });
  }

  /**
   * Returns a history with so many indeterminate appends that their orderings exceed the search
   * budget.
   */
  private static List<RecordedOperation> hard(String key) {
    List<RecordedOperation> operations = new ArrayList<>();
    for (int i = 1; i <= 24; i++) {
      operations.add(
          new RecordedOperation(
              i,
              i,
              key,
              new Action.Append("x" + i),
              0,
              RecordedOperation.NEVER,
              Completion.INDETERMINATE));
    }
    Answer impossible =
        HistoryBuilder.listed("x1", "x2", "x3", "x4", "x5", "x6", "x7", "x8", "nobody's");
    operations.add(
        new RecordedOperation(
            30, 30, key, new Action.ReadList(), 10, 20, new Completion.Ok(impossible)));
    return operations;
  }

  @Test
  void aSearchThatIsGivenUpIsNotAPass() {
    Verdict verdict =
        new LinearizabilityChecker(new LinearizabilityChecker.Budget(10, 10, 3))
            .check(new History(hard("k")));
    assertThat(verdict).isEqualTo(new Verdict.BudgetExceeded(List.of("k"), 1_000));
    assertThat(verdict.passed()).isFalse();
  }

  @Test
  void aViolationOnAnEasyKeyIsFoundBeforeAHardKeyEatsTheBudget() {
    List<RecordedOperation> operations = hard("a-hard");
    operations.add(
        new RecordedOperation(
            31, 31, "b-easy", get(), 10, 20, new Completion.Ok(found("none", 99))));
    assertThat(CHECKER.check(new History(operations)))
        .isInstanceOfSatisfying(
            Verdict.Violation.class, violation -> assertThat(violation.key()).isEqualTo("b-easy"));
  }

  @Test
  void unobservedOpenWritesCostNoSearch() {
    HistoryBuilder told = HistoryBuilder.nothing();
    for (int i = 1; i <= 60; i++) {
      told.open(30 * i, put("lost" + i));
      told.ok(30 * i + 10, 30 * i + 15, put("v" + i), i == 1 ? created(1) : replaced(3 * i));
      told.ok(30 * i + 20, 30 * i + 25, get(), found("v" + i, i == 1 ? 1 : 3 * i));
    }
    assertThat(CHECKER.check(told.history()))
        .isInstanceOfSatisfying(
            Verdict.Linearizable.class, all -> assertThat(all.steps()).isLessThan(1_000));
  }

  @Test
  void theSameHistoryAlwaysGetsTheSameVerdict() {
    HistoryBuilder told =
        HistoryBuilder.nothing()
            .ok(0, 10, put("a"), created(1))
            .open(5, put("b"))
            .ok(20, 30, get(), found("a", 1));
    assertThat(CHECKER.check(told.history())).isEqualTo(CHECKER.check(told.history()));
  }

  @Test
  void historiesThatProveNothingAreRefused() {
    RecordedOperation first =
        new RecordedOperation(1, 1, "k", get(), 0, 10, new Completion.Ok(new Answer.Absent()));
    RecordedOperation second =
        new RecordedOperation(2, 1, "k", get(), 5, 15, new Completion.Ok(new Answer.Absent()));
    assertThatThrownBy(() -> new History(List.of(first, second)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("two things at once");
    HistoryBuilder twice =
        HistoryBuilder.nothing().open(0, put("a")).ok(5, 6, put("a"), created(1));
    assertThatThrownBy(twice::history)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("twice");
    HistoryBuilder mixed =
        HistoryBuilder.nothing()
            .ok(0, 1, put("a"), created(1))
            .ok(2, 3, new Action.ReadList(), HistoryBuilder.listed("a"));
    assertThatThrownBy(() -> CHECKER.check(mixed.history()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("does not belong to this kind of object");
  }
}
