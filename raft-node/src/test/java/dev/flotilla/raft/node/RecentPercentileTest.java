package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.DurationStat;
import org.junit.jupiter.api.Test;

final class RecentPercentileTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long SPIKE = 1L << 30;

  private final DurationStat stat = new DurationStat();
  private final RecentPercentile recent = new RecentPercentile(stat, 0);

  @Test
  void aSpikeStaysForHalfAMinuteAndIsGoneAfterAMinute() {
    stat.record(SPIKE);
    for (int second = 0; second <= 30; second++) {
      assertThat(recent.p99Nanos(second * SECOND)).isBetween(SPIKE, 2 * SPIKE);
    }
    assertThat(recent.p99Nanos(60 * SECOND)).isZero();
  }

  @Test
  void rareCallsReportASpikeOnce() {
    stat.record(SPIKE);
    assertThat(recent.p99Nanos(600 * SECOND)).isBetween(SPIKE, 2 * SPIKE);
    assertThat(recent.p99Nanos(1_200 * SECOND)).isZero();
  }
}
