package dev.flotilla.balancer;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.operations.Overview.Progress;
import dev.flotilla.control.operations.Overview.RunningMove;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Exports gauges of the layout (the groups and their slots), of each group's circuit breaker, and
 * of running moves (slot migrations). This class is thread-safe.
 */
final class LayoutMetrics {
  private final MeterRegistry registry;
  private final Liveness liveness;
  private final MultiGauge slotShares;
  private final MultiGauge circuits;
  private volatile Layout layout;

  LayoutMetrics(MeterRegistry registry, Layout initial, Liveness liveness) {
    this.registry = registry;
    this.liveness = liveness;
    this.layout = initial;
    slotShares =
        MultiGauge.builder("flotilla_ring_share_ratio")
            .description("Share of all slots that the group owns.")
            .register(registry);
    circuits =
        MultiGauge.builder("flotilla_balancer_circuit_state")
            .description("A group's circuit breaker: 0 closed, 1 half open, 2 open.")
            .register(registry);
    Gauge.builder("flotilla_ring_epoch", () -> layout.slots().epoch())
        .description("Version of the slot table, which increases with every slot migration.")
        .register(registry);
  }

  /** Adopts a new layout. The registrations change only when groups are added or removed. */
  synchronized void update(Layout newest) {
    layout = newest;
    slotShares.register(rows(this::share));
    circuits.register(rows(this::circuitState));
  }

  private List<Row<?>> rows(ToDoubleFunction<String> valueOfGroup) {
    return layout.groups().stream()
        .map(GroupView::name)
        .<Row<?>>map(name -> Row.of(Tags.of("group", name), () -> valueOfGroup.applyAsDouble(name)))
        .toList();
  }

  private double share(String group) {
    Layout current = layout;
    return current.groups().stream()
            .filter(view -> view.name().equals(group))
            .mapToInt(view -> current.slots().slotCount(view.id()))
            .sum()
        / (double) Slots.COUNT;
  }

  private double circuitState(String group) {
    return layout.groups().stream()
        .filter(view -> view.name().equals(group))
        .map(view -> liveness.of(view.id()))
        .filter(GroupLiveness::isBreakerOpen)
        .mapToInt(open -> open.isRefusing(/* mayWrite= */ true) ? 2 : 1)
        .sum();
  }

  /** Registers the gauges of slot migrations, which are 0 while the progress is unknown. */
  void registerMoveGauges(Supplier<Optional<Progress>> progress) {
    gauge(progress, "slots_left", "Slots that still have to move.", Progress::slotsLeft);
    gauge(
        progress,
        "left_bytes",
        "Estimate of the data that still has to move.",
        Progress::bytesLeft);
    gauge(
        progress,
        "left_seconds",
        "Estimated time until all slot migrations finish; NaN until a rate is measured.",
        current ->
            current.secondsLeft() == 0 && (current.slotsLeft() > 0 || current.bytesLeft() > 0)
                ? Double.NaN
                : current.secondsLeft());
    gauge(
        progress,
        "oldest_age_seconds",
        "How long the oldest slot migration has been running, including failed attempts.",
        current -> current.moves().stream().mapToLong(RunningMove::seconds).max().orElse(0));
    gauge(
        progress,
        "longest_pause_seconds",
        "The longest time that moving slots were frozen, since the last change of the groups.",
        current -> current.longestPauseMicros() / 1e6);
  }

  private void gauge(
      Supplier<Optional<Progress>> progress,
      String name,
      String description,
      ToDoubleFunction<Progress> value) {
    Gauge.builder(
            "flotilla_move_" + name, () -> progress.get().map(value::applyAsDouble).orElse(0.0))
        .description(description)
        .register(registry);
  }
}
