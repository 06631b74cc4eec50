package dev.flotilla.kv.quota;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class AccessTimeTableTest {
  private static final int ENTRIES = 1 << 16;

  private final AccessTimeTable uses = new AccessTimeTable(ENTRIES * Long.BYTES);

  @Test
  void theTableStaysBoundedUnderTenMillionKeysAndKeepsTheHotOnes() {
    uses.setActive(true);
    SplittableRandom random = new SplittableRandom(1);
    long[] hot = random.longs(100).toArray();
    Arrays.stream(hot).forEach(hash -> uses.recordAccess(hash, 255));
    long first = random.nextLong();
    uses.recordAccess(first, 0);

    for (int i = 0; i < 10_000_000; i++) {
      uses.recordAccess(random.nextLong(), 0);
      if (i % 10 == 0) {
        uses.refreshIfPresent(hot[i / 10 % hot.length]);
      }
    }

    assertThat(uses.size(0) + uses.size(255)).isEqualTo(ENTRIES);
    assertThat(uses.ageOf(first)).isEqualTo(AccessTimeTable.UNKNOWN);
    assertThat(uses.sampleAges(255, 512)).hasSize(100);
    assertThat(uses.ageOf(hot[0])).isLessThanOrEqualTo(1_100);
  }

  @Test
  void aHashAloneAddsNoKey() {
    uses.refreshIfPresent(7);
    uses.setActive(true);
    uses.refreshIfPresent(7);

    assertThat(uses.ageOf(7)).isEqualTo(AccessTimeTable.UNKNOWN);
  }
}
