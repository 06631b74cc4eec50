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
  private List<Long> waitsInMillis(BackgroundKind kind, double votersShare, boolean isUrgent) {
    budget.recordStep(kind, 2 * MILLI, 0);
    return Stream.generate(() -> budget.reserveStep(kind, votersShare, isUrgent) / MILLI)
        .limit(3)
        .toList();
  }

  @Test
  void theShareFallsWhileClientsWaitAndStopsAtTheFloor() {
    interval(10, 10);
    assertThat(budget.share()).isEqualTo(0.25);
    overload();
    assertThat(budget.share()).isEqualTo(0.1);
    budget.setFloorPercent(100);
    assertThat(budget.share()).isEqualTo(1);
  }

  @Test
  void stepsOfOtherLeadersTakeHalfOfTheShare() {
    assertThat(waitsInMillis(CLEANUP, 0.5, false)).containsExactly(0L, 4L, 8L);
    budget.recordFollowedStep(CLEANUP);
    assertThat(waitsInMillis(CLEANUP, 0.5, false)).containsExactly(16L, 20L, 24L);
  }

  @Test
  void stepsOfOtherLeadersTakeNothingFromTheFloor() {
    overload();
    assertThat(waitsInMillis(CLEANUP, 1, false)).containsExactly(0L, 20L, 40L);
    budget.recordFollowedStep(CLEANUP);
    assertThat(waitsInMillis(CLEANUP, 1, false)).containsExactly(60L, 80L, 100L);
  }

  @Test
  void workBesideClientsStartsAtItsFloor() {
    interval(/* promptRequests= */ 10, /* lateRequests= */ 0);
    assertThat(waitsInMillis(LARGE_COMMAND, 1, false)).containsExactly(0L, 6L, 13L);
  }

  @Test
  void workThatIsHeldBackForLongGainsDebtUntilItEnds() {
    BackgroundKind kind = BackgroundKind.FIELD_EXPIRY;
    for (long end = now + 700_000 * MILLI; now < end; ) {
      long waitNanos = budget.reserveStep(kind, /* votersShare= */ 0.1, /* isUrgent= */ false);
      now += waitNanos;
    }
    assertThat(budget.debt(kind)).isEqualTo(1);
    assertThat(budget.reserveStep(kind, 0.1, false)).isEqualTo(10 * MILLI);
    now += 2 * NodeBudget.MAX_WAIT_NANOS;
    assertThat(budget.reserveStep(kind, 0.1, false)).isZero();
    assertThat(budget.reserveStep(kind, 0.1, false)).isEqualTo(50 * MILLI);
  }

  @Test
  void rareLateRequestsDoNotReduceTheBackgroundShare() {
    interval(10_000, 100);
    interval(0, 1);
    assertThat(budget.share()).isEqualTo(1);
  }

  @Test
  void workOnTheDiskAlsoYieldsToTheClientsOfOtherNodes() {
    NodeBudget idle = new NodeBudget(() -> 0);

    idle.recordPeersShare(0.25);

    assertThat(idle.diskShare()).isEqualTo(0.25);
    assertThat(idle.reportedPercent()).as("or the nodes would keep each other low").isZero();
  }

  @Test
  void theShareRecoversGraduallyBesideClientsAndQuicklyWithoutThem() {
    overload();
    for (int i = 0; i < 15; i++) {
      interval(10, 0);
    }
    assertThat(budget.share()).isStrictlyBetween(0.1, 0.2);
    now += 1_000 * MILLI;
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
    assertThat(waitsInMillis(CLEANUP, 1, false)).containsExactly(0L, 0L, 0L);
    overload();
    assertThat(waitsInMillis(CLEANUP, 1, false)).containsExactly(0L, 20L, 40L);
    assertThat(waitsInMillis(BackgroundKind.SIZE_SCAN, 1, false)).containsExactly(0L, 20L, 40L);
    assertThat(budget.waitedNanos(BackgroundKind.SIZE_SCAN)).isEqualTo(60 * MILLI);
  }

  @Test
  void aKindsOwnFloorAppliesUnlessTheConfiguredOneIsHigher() {
    overload();
    assertThat(waitsInMillis(MOVE, 1, false)).containsExactly(0L, 8L, 16L);
    budget.setFloorPercent(50);
    assertThat(waitsInMillis(LARGE_COMMAND, 1, false)).containsExactly(0L, 4L, 8L);
  }

  @Test
  void workThatBeginsBesideClientsStartsAtTheFloorAndSpeedsUp() {
    interval(/* promptRequests= */ 10, /* lateRequests= */ 0);
    assertThat(waitsInMillis(CLEANUP, 1, false)).containsExactly(0L, 20L, 40L);
    assertThat(waitsInMillis(MOVE, 1, false)).containsExactly(0L, 8L, 16L);

    for (long end = now + 10_100 * MILLI; now < end; interval(10, 0)) {
      assertThat(budget.reserveStep(CLEANUP, 1, false)).isLessThan(NodeBudget.INTERVAL_NANOS);
    }

    assertThat(waitsInMillis(CLEANUP, 1, false)).containsOnly(0L);
  }

  @Test
  void aSlowFirstStepDelaysTheSecond() {
    interval(/* promptRequests= */ 10, /* lateRequests= */ 0);
    assertThat(budget.reserveStep(CLEANUP, 1, false)).isZero();
    now += 40 * MILLI;
    budget.recordStep(CLEANUP, 40 * MILLI, 0);
    assertThat(budget.reserveStep(CLEANUP, 1, false)).isEqualTo(360 * MILLI);
  }

  @Test
  void aLeaderObeysItsSlowestVoter() {
    assertThat(waitsInMillis(MOVE, 0.4, false)).containsExactly(0L, 5L, 10L);
  }

  @Test
  void debtGrowsWithTimeAndNotWithTheNumberOfGroupsThatWait() {
    int groups = 16;
    budget.recordStep(CLEANUP, 5 * MILLI, 0);
    long[] mayBeginAt = new long[groups];
    Arrays.fill(mayBeginAt, now);
    for (long end = now + 60_000 * MILLI; now < end; interval(0, 10)) {
      for (int group = 0; group < groups; group++) {
        if (mayBeginAt[group] <= now) {
          mayBeginAt[group] = now + budget.reserveStep(CLEANUP, 1, false);
        }
      }
    }
    // One minute is a tenth of the time to full debt.
    assertThat(budget.debt(CLEANUP)).isBetween(0.09, 0.11);
  }

  @Test
  void debtAndWaitingClientsRaiseTheLeastShare() {
    overload();
    assertThat(waitsInMillis(CLEANUP, 0.1, true)).containsExactly(0L, 4L, 8L);
    assertThat(waitsInMillis(LARGE_COMMAND, 0.1, false)).containsExactly(0L, 6L, 13L);
    assertThat(budget.debt(CLEANUP)).isEqualTo(1);
    now += 2_000 * MILLI;
    assertThat(budget.debt(CLEANUP)).isZero();
  }

  @Test
  void fileCopiesAreChargedByTimeAndBytesAndAStalledOneStopsNothing() {
    assertThat(budget.spend(MILLI, 8 << 20, /* receiversShare= */ 1)).isZero();
    assertThat(budget.spend(MILLI, 8 << 20, /* receiversShare= */ 0.5)).isEqualTo(127 * MILLI);
    now += 127 * MILLI;
    assertThat(budget.spend(60_000 * MILLI, 0, 0.1)).isBetween(300 * MILLI, 400 * MILLI);
  }
}
