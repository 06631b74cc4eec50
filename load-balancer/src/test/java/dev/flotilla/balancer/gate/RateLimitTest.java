package dev.flotilla.balancer.gate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RateLimitTest {
  @Test
  void severalOperationsAreTakenTogetherOrNotAtAll() {
    RateLimit limit = new RateLimit();

    assertThat(limit.tryTake(7, 10, 1)).isTrue();
    assertThat(limit.tryTake(4, 10, 1)).isFalse();
    assertThat(limit.tryTake(3, 10, 1)).isTrue();
    assertThat(limit.tryTake(10, 1)).isFalse();
    assertThat(limit.tryTake(10, 10, 1_000_000_001)).isTrue();
  }
}
