package dev.flotilla.kv.quota;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LastUsesTest {
  private static final int ENTRIES = 1 << 16;

  private final LastUses uses = new LastUses(ENTRIES * Long.BYTES);

  @Test
  void tenMillionKeysFitItsMemoryAndLeaveTheHotOnes() {
    uses.setActive(true);
    SplittableRandom random = new SplittableRandom(1);
    long[] hot = random.longs(100).toArray();
    Arrays.stream(hot).forEach(hash -> uses.add(hash, 255));
    long first = random.nextLong();
    uses.add(first, 0);

    for (int i = 0; i < 10_000_000; i++) {
      uses.add(random.nextLong(), 0);
      if (i % 10 == 0) {
        uses.renew(hot[i / 10 % hot.length]);
      }
    }

    assertThat(uses.size(0) + uses.size(255)).isEqualTo(ENTRIES);
    assertThat(uses.ageOf(first)).isEqualTo(LastUses.UNKNOWN);
    assertThat(uses.sampleAges(255, 512)).hasSize(100);
    assertThat(uses.ageOf(hot[0])).isLessThanOrEqualTo(1_100);
  }

  @Test
  void aHashAloneAddsNoKey() {
    uses.renew(7);
    uses.setActive(true);
    uses.renew(7);

    assertThat(uses.ageOf(7)).isEqualTo(LastUses.UNKNOWN);
  }
}
