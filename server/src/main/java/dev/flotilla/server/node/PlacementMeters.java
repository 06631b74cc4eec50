package dev.flotilla.server.node;

import dev.flotilla.control.driver.PlacementListener;
import dev.flotilla.control.planner.PlacementRule;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.raft.NodeHandler;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Audits, logs and counts the steps of the planner. The planner runs on the metadata group's
 * leader, so the gauges are 0 on all other nodes. Thread-safe.
 */
final class PlacementMeters implements PlacementListener {
  private static final Logger LOG = LoggerFactory.getLogger(PlacementMeters.class);

  private record LatestPlan(Plan plan, boolean paused) {
    static final LatestPlan NONE =
        new LatestPlan(
            new Plan(
                List.of(), List.of(), Collections.emptySortedSet(), Collections.emptySortedSet()),
            /* paused= */ false);
  }

  private final NodeHandler node;
  private final LongSupplier wallMillis;

  private final Map<PlacementRule, Long> started = new ConcurrentHashMap<>();
  private final Map<PlacementRule, Long> abandoned = new ConcurrentHashMap<>();

  private volatile LatestPlan latest = LatestPlan.NONE;

  PlacementMeters(NodeHandler node, LongSupplier wallMillis) {
    this.node = node;
    this.wallMillis = wallMillis;
  }

  @Override
  public void onPlan(Plan plan, ClusterState state) {
    latest = new LatestPlan(plan, PlacementSettings.of(state.placement()).paused());
  }

  @Override
  public void onStepStarted(PlanStep step, ClusterState state) {
    started.merge(step.rule(), 1L, Long::sum);
    audit(step, "started", state);
  }

  @Override
  public void onStepEnded(PlanStep step, boolean done, ClusterState state) {
    abandoned.merge(step.rule(), done ? 0L : 1L, Long::sum);
    audit(step, done ? "done" : "given-up", state);
  }

  @Override
  public void onDriverStopped() {
    latest = LatestPlan.NONE;
  }

  private void audit(PlanStep step, String result, ClusterState state) {
    String action = step.action(state);
    LOG.info(
        "event=placement-step rule={} result={} step=\"{}\" why=\"{}\"",
        step.rule().text(),
        result,
        action,
        step.reason());
    node.audit(
        "planner", "%s (%s: %s)".formatted(action, step.rule().text(), step.reason()), result);
  }

  void addTo(MetricsPage page) {
    LatestPlan current = latest;
    page.gauge("placement_paused", "Whether an operator has paused the planner.", current.paused);
    long nowMillis = wallMillis.getAsLong();
    page.gauge(
        "placement_oldest_step_age_seconds",
        "How long the planner's oldest step has been running.",
        current.plan.running().stream()
            .filter(step -> step.startedAtMillis() != 0)
            .mapToLong(step -> Math.max(0, nowMillis - step.startedAtMillis()) / 1_000)
            .max()
            .orElse(0));
    for (PlacementRule rule : PlacementRule.values()) {
      MetricsPage rulePage = page.withLabel("rule", rule.text());
      rulePage.counter(
          "placement_steps", "Steps that the planner has started.", started.getOrDefault(rule, 0L));
      rulePage.counter(
          "placement_steps_given_up",
          "Placement steps abandoned before completion; they are planned again.",
          abandoned.getOrDefault(rule, 0L));
      rulePage.gauge(
          "placement_steps_running",
          "Placement steps in progress.",
          count(current.plan.running().stream(), rule));
      rulePage.gauge(
          "placement_steps_waiting",
          "Planned steps that cannot start yet; flotilla placement shows why.",
          count(current.plan.waiting().stream(), rule));
    }
  }

  private static long count(Stream<PlanStep> steps, PlacementRule rule) {
    return steps.filter(step -> step.rule() == rule).count();
  }
}
