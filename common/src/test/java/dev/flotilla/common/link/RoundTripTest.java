package dev.flotilla.common.link;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RoundTripTest {
  private static final long MILLIS = 1_000_000;
  private static final long SECONDS = 1_000 * MILLIS;

  private final RoundTrip trip = new RoundTrip();

  @Test
  void theEstimateIsTheMinimumOfTheLastThirtySeconds() {
    assertThat(trip.nanos()).isZero();
    trip.add(0, 70 * MILLIS);
    trip.add(1, 60 * MILLIS);
    for (int second = 1; second < 30; second++) {
      trip.add(second * SECONDS, 160 * MILLIS);
    }
    assertThat(trip.nanos()).isEqualTo(60 * MILLIS);

    trip.add(30 * SECONDS, 170 * MILLIS);
    assertThat(trip.nanos()).isEqualTo(160 * MILLIS);
  }

  @Test
  void oneSlowSampleAfterAnIdlePeriodDoesNotRaiseTheEstimate() {
    trip.add(0, MILLIS);
    trip.add(3_600 * SECONDS, 2 * SECONDS);

    assertThat(trip.nanos()).isEqualTo(MILLIS);
    assertThat(trip.wanRttNanos()).isZero();
  }

  @Test
  void wanRttIsZeroBelow5MillisAndCappedAt500Millis() {
    assertThat(RoundTrip.wanRtt(5 * MILLIS - 1)).isZero();
    assertThat(RoundTrip.wanRtt(5 * MILLIS)).isEqualTo(5 * MILLIS);
    assertThat(RoundTrip.wanRtt(9 * SECONDS)).isEqualTo(500 * MILLIS);
  }
}
