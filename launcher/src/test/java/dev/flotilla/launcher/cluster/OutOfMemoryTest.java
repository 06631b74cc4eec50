package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class OutOfMemoryTest {
  private final OutOfMemory detector = new OutOfMemory(0);
  private long nowMillis;
  private long pausedMillis;

  private boolean thrashesAfter(int samples, long millis, int pausedPercent) {
    boolean thrashes = false;
    for (int i = 0; i < samples; i++) {
      nowMillis += millis;
      pausedMillis += millis * pausedPercent / 100;
      thrashes |= detector.isThrashing(nowMillis, pausedMillis);
    }
    return thrashes;
  }

  @Test
  void halfAMinuteOfCollectionsIsThrashing() {
    assertThat(thrashesAfter(5, 5_000, 95)).isFalse();
    assertThat(thrashesAfter(1, 5_000, 95)).isTrue();
  }

  @Test
  void aBusyOrSuspendedProcessDoesNotThrash() {
    assertThat(thrashesAfter(100, 5_000, 80)).isFalse();
    assertThat(thrashesAfter(1, 3_600_000, 100)).isFalse();
    assertThat(thrashesAfter(1, 5_000, 10)).isFalse();
    assertThat(thrashesAfter(5, 5_000, 95)).isFalse();
  }
}
