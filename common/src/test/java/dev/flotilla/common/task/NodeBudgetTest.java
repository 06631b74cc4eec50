package dev.flotilla.common.task;

import static dev.flotilla.common.task.BackgroundKind.CLEANUP;
import static dev.flotilla.common.task.BackgroundKind.LARGE_COMMAND;
import static dev.flotilla.common.task.BackgroundKind.MOVE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NodeBudgetTest {
  private static final long MILLI = 1_000_000;

  private long now = -5_000 * MILLI;
  private final NodeBudget budget = new NodeBudget(() -> now);

  private void interval(int promptRequests, int lateRequests) {
    for (int i = 0; i < promptRequests + lateRequests; i++) {
      budget.recordClientDelay(NodeBudget.TARGET_DELAY_NANOS + (i < lateRequests ? 1 : 0));
    }
    now += NodeBudget.INTERVAL_NANOS;
  }

  private void overload() {
    for (int i = 0; i < 10; i++) {
      interval(0, 10);
    }
  }

  /** Returns the waits of three steps of 2 ms that arrive together. */
  private List<Long> waitsInMillis(BackgroundKind kind, double votersShare, double debt) {
    budget.recordStep(kind, 2 * MILLI);
    return Stream.generate(() -> budget.reserveStep(kind, votersShare, debt) / MILLI)
        .limit(3)
        .toList();
  }

  @Test
  void theShareHalvesWhileClientsWaitAndStopsAtTheFloor() {
    interval(10, 10);
    assertThat(budget.share()).isEqualTo(0.5);
    overload();
    assertThat(budget.share()).isEqualTo(0.1);
    budget.setFloorPercent(100);
    assertThat(budget.share()).isEqualTo(1);
  }

  @Test
  void stepsOfOtherLeadersDelayTheNextOwnStepUpToALimit() {
    overload();
    budget.recordFollowedStep(CLEANUP);
    budget.recordFollowedStep(CLEANUP);
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsExactly(0L, 40L, 60L);
    overload();
    for (int i = 0; i < 1_000; i++) {
      budget.recordFollowedStep(CLEANUP);
    }
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsExactly(0L, 60L, 80L);
  }

  @Test
  void workThatIsHeldBackForLongGainsDebtUntilItEnds() {
    BackgroundKind kind = BackgroundKind.FIELD_EXPIRY;
    for (long end = now + 700_000 * MILLI; now < end; ) {
      long waitNanos = budget.reserveStep(kind, /* votersShare= */ 0.1, /* debt= */ 0);
      now += waitNanos;
    }
    assertThat(budget.debt(kind)).isEqualTo(1);
    assertThat(budget.reserveStep(kind, 0.1, 0)).isEqualTo(10 * MILLI);

    now += 2 * NodeBudget.MAX_WAIT_NANOS;
    assertThat(budget.reserveStep(kind, 0.1, 0)).isZero();
    assertThat(budget.reserveStep(kind, 0.1, 0)).isEqualTo(50 * MILLI);
  }

  @Test
  void rareLateRequestsDoNotReduceTheBackgroundShare() {
    interval(10_000, 100);
    interval(0, 1);
    assertThat(budget.share()).isEqualTo(1);
  }

  @Test
  void theShareRecoversGradually() {
    overload();
    interval(10, 0);
    assertThat(budget.share()).isStrictlyBetween(0.1, 0.2);
    now += 10_000 * MILLI;
    assertThat(budget.share()).isEqualTo(1);
  }

  @Test
  void clientsThatAreTooSlowedToSendAnythingGiveTheBackgroundNoMoreTime() {
    overload();
    now += 1_000 * MILLI;
    budget.recordClientDelay(1_000 * MILLI);
    now += NodeBudget.INTERVAL_NANOS;
    assertThat(budget.share()).isEqualTo(0.1);
  }

  @Test
  void stepsTakeTurnsAndEachKindHasItsOwnTime() {
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsExactly(0L, 0L, 0L);
    overload();
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsExactly(0L, 20L, 40L);
    assertThat(waitsInMillis(BackgroundKind.SIZE_SCAN, 1, 0)).containsExactly(0L, 20L, 40L);
    assertThat(budget.waitedNanos(BackgroundKind.SIZE_SCAN)).isEqualTo(60 * MILLI);
  }

  @Test
  void theMinimumShareOfMovesIsDoubledButRaisedByAtMostATenth() {
    overload();
    assertThat(waitsInMillis(MOVE, 1, 0)).containsExactly(0L, 10L, 20L);
    assertThat(MOVE.leastShareAbove(0.01)).isEqualTo(0.02);
    assertThat(MOVE.leastShareAbove(0.5)).isEqualTo(0.6);
  }

  @Test
  void workThatBeginsBesideClientsStartsAtTheFloorAndSpeedsUp() {
    interval(/* promptRequests= */ 10, /* lateRequests= */ 0);
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsExactly(0L, 20L, 40L);
    assertThat(waitsInMillis(LARGE_COMMAND, 1, 0)).containsOnly(0L);
    assertThat(waitsInMillis(MOVE, 1, 0)).containsOnly(0L);

    for (long end = now + 5_000 * MILLI; now < end; interval(10, 0)) {
      assertThat(budget.reserveStep(CLEANUP, 1, 0)).isLessThan(NodeBudget.INTERVAL_NANOS);
    }

    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsOnly(0L);
  }

  @Test
  void theFirstCleanupOfAProcessBeginsWithPausesBesideClients() {
    budget.expectColdCode();
    interval(/* promptRequests= */ 10, /* lateRequests= */ 0);
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsExactly(400L, 800L, 820L);
  }

  @Test
  void theFirstCleanupOfAnIdleProcessDoesNotWait() {
    budget.expectColdCode();
    assertThat(waitsInMillis(CLEANUP, 1, 0)).containsOnly(0L);
  }

  @Test
  void aLeaderObeysItsSlowestVoter() {
    assertThat(waitsInMillis(MOVE, 0.2, 0)).containsExactly(0L, 10L, 20L);
  }

  @Test
  void cleanupYieldsSoonerThanAMove() {
    assertThat(waitsInMillis(MOVE, 0.5, 0)).containsExactly(0L, 4L, 8L);
    assertThat(waitsInMillis(CLEANUP, 0.5, 0)).containsExactly(0L, 8L, 16L);
  }

  @Test
  void debtGrowsWithTimeAndNotWithTheNumberOfGroupsThatWait() {
    int groups = 16;
    budget.recordStep(CLEANUP, 5 * MILLI);
    long[] mayBeginAt = new long[groups];
    Arrays.fill(mayBeginAt, now);
    for (long end = now + 60_000 * MILLI; now < end; interval(0, 10)) {
      for (int group = 0; group < groups; group++) {
        if (mayBeginAt[group] <= now) {
          mayBeginAt[group] = now + budget.reserveStep(CLEANUP, 1, 0);
        }
      }
    }
    // One minute is a tenth of the time to full debt.
    assertThat(budget.debt(CLEANUP)).isBetween(0.09, 0.11);
  }

  @Test
  void debtAndWaitingClientsRaiseTheLeastShare() {
    overload();
    budget.recordFollowedStep(CLEANUP);
    assertThat(waitsInMillis(CLEANUP, 0.1, 1)).containsExactly(0L, 4L, 8L);
    assertThat(waitsInMillis(LARGE_COMMAND, 0.1, 0)).containsExactly(0L, 8L, 16L);
    assertThat(budget.debt(CLEANUP)).isEqualTo(1);
    now += 2_000 * MILLI;
    assertThat(budget.debt(CLEANUP)).isZero();
  }

  @Test
  void fileCopiesAreChargedByTimeAndBytesAndAStalledOneStopsNothing() {
    assertThat(budget.spend(MILLI, 1 << 20)).isZero();
    overload();
    assertThat(budget.spend(MILLI, 8 << 20)).isZero();
    assertThat(budget.spend(60_000 * MILLI, 0)).isEqualTo(635 * MILLI);
    assertThat(budget.spend(MILLI, 0)).isEqualTo(NodeBudget.MAX_WAIT_NANOS);
  }
}
