package dev.flotilla.server.node;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.cluster.HotSlot;
import dev.flotilla.kv.SlotSampler;
import dev.flotilla.proto.health.v1.HotSlotReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Periodically detects hot slots, which receive a disproportionate share of the requests to one of
 * this node's replicas.
 */
final class HotSlotDetector {
  static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Supplier<Map<Integer, SlotSampler.BusiestSlot>> samples;

  private final RouterEnvironment environment;

  private final PeriodicTask detectionTask;

  private volatile List<HotSlotReport> hotSlots = List.of();

  /** Creates a detector. {@code samples} supplies each group's busiest slot since its last call. */
  HotSlotDetector(
      Supplier<Map<Integer, SlotSampler.BusiestSlot>> samples, RouterEnvironment environment) {
    this.samples = samples;
    this.environment = environment;
    this.detectionTask = environment.task("hot-slots");
  }

  /** Starts the periodic detection, which runs until the timer is closed. */
  void start() {
    long startNanos = environment.ticker().nanoTime();
    var _ =
        environment
            .timer()
            .after(
                WINDOW_NANOS,
                () -> {
                  detectionTask.run(
                      () -> detect((environment.ticker().nanoTime() - startNanos) / 1e9));
                  start();
                });
  }

  private void detect(double seconds) {
    List<HotSlotReport> found = new ArrayList<>();
    samples
        .get()
        .forEach((group, busiest) -> {
          double rate = busiest.requests() / seconds;
          if (HotSlot.isHot(busiest.share(), rate)) {
            found.add(
                HotSlotReport.newBuilder()
                    .setGroup(group)
                    .setSlot(busiest.slot())
                    .setShare((float) busiest.share())
                    .setGroupRequestsPerSecond((float) rate)
                    .build());
          }
        });
    hotSlots = List.copyOf(found);
  }

  /** Returns the hot slots of the last window. May be called from any thread. */
  List<HotSlotReport> hotSlots() {
    return hotSlots;
  }

  /** Adds a group's hot slot gauges to a Prometheus scrape page that carries the group's label. */
  void addTo(MetricsPage page, int group) {
    HotSlotReport slot =
        hotSlots.stream().filter(it -> it.getGroup() == group).findFirst().orElse(null);
    page.gauge(
        "kv_hot_slot",
        "The number of the group's hot slot; -1 if there is none.",
        slot == null ? -1 : slot.getSlot());
    page.gauge(
        "kv_hot_slot_ratio",
        "Fraction of the replica's requests that go to its hot slot; 0 if there is none.",
        slot == null ? 0 : slot.getShare());
  }
}
