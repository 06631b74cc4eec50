package dev.flotilla.balancer.admission;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RateLimitTest {
  @Test
  void severalOperationsAreTakenTogetherOrNotAtAll() {
    RateLimit limit = new RateLimit();

    assertThat(limit.tryAcquire(7, 10, 1)).isTrue();
    assertThat(limit.tryAcquire(4, 10, 1)).isFalse();
    assertThat(limit.tryAcquire(3, 10, 1)).isTrue();
    assertThat(limit.tryAcquire(10, 1)).isFalse();
    assertThat(limit.tryAcquire(10, 10, 1_000_000_001)).isTrue();
  }

  @Test
  void singleOperationsAndTransactionsBothGetThroughAndTheRateHolds() {
    RateLimit limit = new RateLimit();
    int singles = 0;
    int transactions = 0;

    for (long millis = 1; millis <= 20_000; millis++) {
      singles += limit.tryAcquire(10, millis * 1_000_000) ? 1 : 0;
      transactions += millis > 20 && limit.tryAcquire(10, 10, millis * 1_000_000) ? 1 : 0;
    }

    assertThat(transactions).isGreaterThanOrEqualTo(8);
    assertThat(singles).isGreaterThanOrEqualTo(80);
    assertThat(singles + 10 * transactions).isLessThanOrEqualTo(220);
  }

  @Test
  void neitherAnOldRefusalNorTooManyOperationsGoBeyondTheBurst() {
    RateLimit limit = new RateLimit();
    assertThat(limit.tryAcquire(7, 10, 1)).isTrue();
    assertThat(limit.tryAcquire(7, 10, 1)).isFalse();

    long later = 60_000_000_000L;
    assertThat(limit.tryAcquire(11, 10, later)).isFalse();
    assertThat(limit.tryAcquire(7, 10, later)).isTrue();
    assertThat(limit.tryAcquire(7, 10, later)).isFalse();
  }
}
