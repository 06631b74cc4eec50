package dev.flotilla.balancer.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.load.RecentLoad;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class FailureRateTest {
  /** The dashboard's key browser relies on wrong_type errors to detect collections. */
  @Test
  void aKeyOfAnotherTypeIsNoFailureOfTheCluster() {
    MeterRegistry registry = new SimpleMeterRegistry();
    AtomicLong nanos = new AtomicLong();
    TrafficMeter meter = new TrafficMeter(registry, () -> 0, () -> RecentLoad.NONE, nanos::get);
    String name = "flotilla_balancer_failures";
    registry.counter(name, "group", "g1", "code", "wrong_type").increment(5);
    registry.counter(name, "group", "g1", "code", "timeout").increment(2);
    nanos.set(TimeUnit.SECONDS.toNanos(1));

    Traffic traffic = meter.get();

    assertThat(traffic.failed()).isEqualTo(2);
    assertThat(traffic.byGroup()).containsEntry("g1", new Traffic.Rates(0, 0, 2));
  }
}
