package dev.flotilla.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.fsm.AppliedPosition;
import org.junit.jupiter.api.Test;

final class CounterFloorTest {
  private static final long NOW = 1_800_000_000_000_000L;
  private static final long SECOND = 1_000_000;

  /** A margin would put the second floor ahead of the clock, and so above the third. */
  @Test
  void aBackupOfARestoredClusterAndThenAnOlderOneGiveRisingFloors() {
    AppliedPosition first = CounterFloor.origin(CounterFloor.of(500, NOW - SECOND, NOW), 7);
    AppliedPosition second =
        CounterFloor.origin(
            CounterFloor.of(first.index() + 500, NOW + SECOND, NOW + 20 * SECOND),
            first.term() + 3);
    AppliedPosition third =
        CounterFloor.origin(CounterFloor.of(500, NOW - SECOND, NOW + 30 * SECOND), 7);
    assertThat(second.index()).isBetween(first.index() + 100_000, third.index() - 100_000);
    assertThat(second.term()).isBetween(first.term() + 5, third.term() - 5);
  }

  @Test
  void aNewMemberReachesTheTermInAFewHundredMessagesForTenYears() {
    long inTenYears = NOW + 3_650L * 86_400 * SECOND;
    assertThat(CounterFloor.origin(inTenYears, 7).term() >> 20).isBetween(300L, 350L);
  }

  @Test
  void theFloorUsesAFixedMarginWhenTheClockIsNotAheadOfTheCounters() {
    long imported = 1L << 52;
    assertThat(CounterFloor.of(imported, NOW, NOW)).isEqualTo(imported + (1L << 32));
    assertThat(CounterFloor.of(imported, NOW, NOW + SECOND))
        .isEqualTo(imported + (1L << 32) + SECOND);
    assertThat(CounterFloor.of(NOW, NOW, NOW - SECOND)).isEqualTo(NOW + (1L << 32));
    assertThat(CounterFloor.of(500, NOW, SECOND)).isEqualTo(500 + (1L << 32));
    assertThat(CounterFloor.origin(NOW, 1L << 40).term()).isGreaterThan(1L << 40);
  }
}
