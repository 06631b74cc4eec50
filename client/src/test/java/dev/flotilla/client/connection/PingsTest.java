package dev.flotilla.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PingsTest {
  private static final long MILLIS = 1_000_000;

  private final Pings pings = new Pings(0);
  private long now;

  /** Waits until a ping is due, simulates its round trip, and returns the wait in milliseconds. */
  private long ping(long tookMillis) {
    long start = now;
    while (!pings.isDue(now)) {
      now += MILLIS;
      assertThat(now - start).isLessThanOrEqualTo(5_000 * MILLIS);
    }
    long waited = (now - start) / MILLIS;
    pings.onSent(now);
    now += tookMillis * MILLIS;
    assertThat(pings.isDue(now)).isFalse();
    pings.onReply(now);
    return waited;
  }

  @Test
  void aNearNodeNeedsOnePingAndIsThenPingedRarely() {
    ping(1);

    assertThat(pings.roundTripNanos()).isEqualTo(MILLIS);
    assertThat(pings.isWarmingUp()).isFalse();
    assertThat(ping(1)).isEqualTo(5_000);
  }

  @Test
  void slowWarmUpPingsDoNotCountTowardsTheRoundTrip() {
    for (int millis : new int[] {300, 80, 20}) {
      assertThat(ping(millis)).isZero();
      assertThat(pings.roundTripNanos()).isZero();
      assertThat(pings.isWarmingUp()).isTrue();
    }
    ping(1);

    assertThat(pings.roundTripNanos()).isEqualTo(MILLIS);
  }

  @Test
  void aNodeThatIsBusyFromTheStartIsNotTakenForAFarOne() {
    for (int millis : new int[] {300, 80, 450, 120, 30, 200, 35, 90, 14, 160, 60, 22}) {
      assertThat(ping(millis)).isZero();
      assertThat(pings.roundTripNanos()).isZero();
    }
    ping(3);

    assertThat(pings.roundTripNanos()).isEqualTo(3 * MILLIS);
  }

  @Test
  void aFarNodeIsKnownOnceItsSamplesAreEvenOrVeryMany() {
    LongStream.of(900, 400, 160, 155, 150, 170).forEach(this::ping);
    assertThat(pings.roundTripNanos()).isEqualTo(150 * MILLIS);

    Pings jittery = new Pings(now);
    for (int i = 0; i < 64; i++) {
      assertThat(jittery.roundTripNanos()).isZero();
      jittery.onSent(now);
      now += (i % 2 == 0 ? 40 : 90) * MILLIS;
      jittery.onReply(now);
    }
    assertThat(jittery.roundTripNanos()).isEqualTo(40 * MILLIS);
  }

  @Test
  void aNearNodeThatGetsBusyStaysNearWhileItsStreamLasts() {
    ping(1);
    for (int i = 0; i < 10; i++) {
      ping(40);
    }
    assertThat(pings.roundTripNanos()).isEqualTo(MILLIS);

    pings.onReconnect();
    ping(40);

    assertThat(pings.roundTripNanos()).isEqualTo(40 * MILLIS);
  }

  @Test
  void aQuickAnswerOnTheLastStreamDoesNotMakeTheNextOneNear() {
    ping(1);
    pings.onReconnect();
    for (int i = 0; i < 20; i++) {
      ping(150);
    }

    assertThat(pings.roundTripNanos()).isEqualTo(150 * MILLIS);
  }

  @Test
  void pingsToAFarNodeBackOffExponentially() {
    assertThat(LongStream.range(0, 12).map(unused -> ping(150)))
        .containsExactly(0L, 0L, 0L, 0L, 100L, 200L, 400L, 800L, 1_600L, 3_200L, 5_000L, 5_000L);
    assertThat(pings.roundTripNanos()).isEqualTo(150 * MILLIS);
  }

  @Test
  void anUnansweredPingIsRepeatedOnlyOnTheNextStream() {
    pings.onSent(0);
    assertThat(pings.isDue(60_000 * MILLIS)).isFalse();

    pings.onReconnect();
    pings.onReply(60_000 * MILLIS);
    assertThat(pings.isDue(60_000 * MILLIS)).isTrue();
    assertThat(pings.roundTripNanos()).isZero();
  }
}
