package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

final class SlotSamplerTest {
  private final SlotSampler sampler = new SlotSampler();

  private SlotSampler.BusiestSlot after(int requests, IntUnaryOperator slotOf) {
    for (int i = 0; i < requests; i++) {
      sampler.count(slotOf.applyAsInt(i));
    }
    return sampler.take();
  }

  @Test
  void theBusiestSlotIsFoundWithItsShareAndForgottenAfterwards() {
    SlotSampler.BusiestSlot busiest = after(100_000, i -> i % 10 < 4 ? 16_383 : i % 5_000);

    assertThat(busiest.slot()).isEqualTo(16_383);
    assertThat(busiest.share()).isCloseTo(0.4, within(0.07));
    assertThat(busiest.requests()).isCloseTo(100_000, withinPercentage(3));
    assertThat(sampler.take()).isEqualTo(new SlotSampler.BusiestSlot(0, 0, 0));
  }

  @Test
  void keysThatAreUsedInTurnHaveEqualShares() {
    for (int keys : new int[] {SlotSampler.PERIOD, 15, 2 * SlotSampler.PERIOD}) {
      assertThat(after(100_000, i -> i % keys).share()).isCloseTo(1.0 / keys, within(0.05));
    }
  }

  @Test
  void aShortBurstAtTheEndCountsByItsSize() {
    assertThat(after(200_000, i -> i >= 190_000 ? 7 : i % 5_000).share()).isLessThan(0.1);
  }

  @Test
  void readsFromCachesCountByTheirNumberAndNotByTheirSamples() {
    for (int i = 0; i < 10_000; i++) {
      sampler.countCachedReads(3, List.of(7, 7, 7));
    }
    sampler.countCachedReads(10_000, List.of(1, 2, 3, 4));
    SlotSampler.BusiestSlot busiest = after(20_000, i -> i % 5_000);

    assertThat(busiest.slot()).isEqualTo(7);
    assertThat(busiest.share()).isCloseTo(0.5, within(0.07));
    assertThat(busiest.requests()).isCloseTo(60_000, withinPercentage(3));
  }
}
