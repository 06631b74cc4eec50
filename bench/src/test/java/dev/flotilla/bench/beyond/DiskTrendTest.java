package dev.flotilla.bench.beyond;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class DiskTrendTest {
  @Test
  void aSawtoothLevelsOff() {
    assertThat(levelsOff(100, 120, 140, 105, 125, 110, 125, 141)).isTrue();
  }

  @Test
  void steadyGrowthDoesNotLevelOff() {
    assertThat(levelsOff(100, 102, 104, 106, 108, 110, 112, 114)).isFalse();
  }

  @Test
  void aSingleSampleDoesNotCountAsLevellingOff() {
    assertThat(levelsOff(100)).isFalse();
  }

  private static boolean levelsOff(long... bytes) {
    return new DiskTrend(Arrays.stream(bytes).boxed().toList()).levelsOff();
  }
}
