package dev.flotilla.balancer.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BulkReadThrottleTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int BYTES_OF_A_SECOND = (int) BulkReadThrottle.CALLER_BYTES_PER_SECOND;

  private long now = -5 * SECOND;
  private final BulkReadThrottle pacer = new BulkReadThrottle(() -> now);
  private final Usage greedy = new Usage("greedy");

  private void aSecondWith(int requests) {
    IntStream.range(0, requests).forEach(_ -> pacer.countRequest());
    now += SECOND;
  }

  @Test
  void aBulkReaderIsSlowedAloneAndOnlyWhileOthersAreServed() {
    aSecondWith(BulkReadThrottle.BUSY_REQUESTS_PER_SECOND);
    assertThat(IntStream.range(0, 3).mapToLong(_ -> pacer.delayNanos(greedy, BYTES_OF_A_SECOND)))
        .containsExactly(0L, SECOND, 2 * SECOND);
    assertThat(pacer.delayNanos(new Usage("other"), BYTES_OF_A_SECOND)).isZero();

    aSecondWith(BulkReadThrottle.BUSY_REQUESTS_PER_SECOND - 1);
    assertThat(pacer.delayNanos(greedy, BYTES_OF_A_SECOND)).isZero();
  }
}
