package dev.flotilla.common.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class BackoffTest {

  @Test
  void pausesGrowToTheirBoundAndAreJittered() {
    Backoff backoff = new Backoff(1_000, 10_000, new SplittableRandom(1));

    assertThat(backoff.nextNanos()).isBetween(750L, 1_250L);
    assertThat(backoff.nextNanos()).isBetween(1_125L, 1_877L);
    long[] later = new long[100];
    for (int i = 0; i < later.length; i++) {
      later[i] = backoff.nextNanos();
      assertThat(later[i]).isLessThanOrEqualTo(12_500L);
    }
    assertThat(later[99]).isGreaterThanOrEqualTo(7_500L);
    assertThat(later[98]).isNotEqualTo(later[99]);
  }

  @Test
  void doublingStopsAtTheMaximumAndNeverOverflows() {
    assertThat(Backoff.doubled(10, 500, -1)).isEqualTo(10);
    for (long max : new long[] {0, 500, Long.MAX_VALUE}) {
      long expected = Math.min(10, max);
      for (int times = 0; times < 200; times++) {
        assertThat(Backoff.doubled(10, max, times)).isEqualTo(expected);
        expected = expected > max / 2 ? max : 2 * expected;
      }
    }
  }

  /** The simulator's recorded seeds depend on the number and the bounds of these draws. */
  @Test
  void aJitteredPauseIsOneDrawFromTheUpperHalf() {
    SplittableRandom random = new SplittableRandom(1);
    SplittableRandom twin = new SplittableRandom(1);
    long[] halves = {1, 2, 4, 8, 16, 25, 25};
    for (int times = 0; times < halves.length; times++) {
      assertThat(Backoff.jittered(/* first= */ 2, /* max= */ 50, times, random))
          .isEqualTo(halves[times] + twin.nextLong(halves[times] + 1));
    }
  }

  @Test
  void aSuccessStartsOverWithTheShortestPause() {
    Backoff backoff = new Backoff(1_000, 10_000, new SplittableRandom(1));
    for (int i = 0; i < 10; i++) {
      backoff.nextNanos();
    }

    backoff.reset();

    assertThat(backoff.nextNanos()).isLessThanOrEqualTo(1_250L);
  }
}
