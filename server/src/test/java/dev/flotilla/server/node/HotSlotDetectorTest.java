package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.kv.SlotSampler.BusiestSlot;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class HotSlotDetectorTest {
  private long nowNanos;
  private Runnable due = () -> {};
  private Map<Integer, BusiestSlot> samples = Map.of();
  private final HotSlotDetector detector =
      new HotSlotDetector(
          () -> samples,
          new RouterEnvironment(
              () -> nowNanos,
              (_, action) -> {
                due = action;
                return () -> {};
              },
              new Random(1)));

  private String metricsAfter(BusiestSlot ofGroup1) {
    samples = Map.of(1, ofGroup1);
    nowNanos += HotSlotDetector.WINDOW_NANOS;
    due.run();
    MetricsPage page = MetricsPage.of("n1");
    detector.addTo(page, 1);
    return page.text();
  }

  @Test
  void aSlotIsHotWhileItHasALargeShareOfABusyGroup() {
    detector.start();

    assertThat(metricsAfter(new BusiestSlot(10_000, 42, 0.5)))
        .contains("kv_hot_slot{node=\"n1\"} 42", "kv_hot_slot_ratio{node=\"n1\"} 0.5");
    assertThat(detector.hotSlots().getFirst().getGroupRequestsPerSecond()).isEqualTo(2_000);

    assertThat(metricsAfter(new BusiestSlot(10_000, 42, 0.1)))
        .contains("kv_hot_slot{node=\"n1\"} -1");
    assertThat(metricsAfter(new BusiestSlot(100, 42, 1))).contains("kv_hot_slot{node=\"n1\"} -1");
    assertThat(detector.hotSlots()).isEmpty();
  }
}
