package dev.flotilla.common.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WarningLimitTest {
  private long nowNanos = 7;

  @Test
  void aFloodOfCausesIsLoggedOnceAMinute() {
    WarningLimit limit = new WarningLimit(() -> nowNanos);
    int logged = 0;
    for (int second = 0; second < 180; second++) {
      for (int client = 0; client < 100; client++) {
        logged += limit.isDue() ? 1 : 0;
      }
      nowNanos += 1_000_000_000L;
    }
    assertThat(logged).isEqualTo(3);
  }
}
