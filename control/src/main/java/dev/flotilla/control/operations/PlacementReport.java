package dev.flotilla.control.operations;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.planner.PlacementRule;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.planner.Planner;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the planner does, what it waits for, and its settings. The API serves these records as they
 * are, so their names are fields of it.
 *
 * @param summary of the change that was asked for, in one sentence; empty when there was none
 * @param changed whether that change was stored; false for a dry run, and when it was so already
 * @param pinned the groups whose replicas move only for a repair or a drain
 * @param steps after the change: those that run, then those that start or wait, by urgency
 * @param moreSteps the number of those that were left out
 */
public record PlacementReport(
    String summary,
    boolean dryRun,
    boolean changed,
    boolean paused,
    Map<String, String> settings,
    List<String> pinned,
    List<Step> steps,
    int moreSteps) {
  private static final int MAX_STEPS = 1_000;

  /**
   * @param rule as in {@code repair}
   * @param state {@code running}, {@code starting} or {@code waiting}
   * @param from a node; null for a change of a group's share
   * @param to the same, and null while no node is chosen
   * @param action the step in words
   * @param reason why it is wanted
   * @param waitsFor why it may not start; empty unless it waits
   * @param seconds for which it has been running
   */
  public record Step(
      String rule,
      String state,
      String group,
      @Nullable String from,
      @Nullable String to,
      String action,
      String reason,
      String waitsFor,
      long seconds) {}

  /** Without a change. */
  public static PlacementReport of(ClusterState state, NodeReports reports, long nowMillis) {
    return of(state, reports, nowMillis, new ChangeResult("", false, false, 0, 0, 0, List.of()));
  }

  /** The planner remembers nothing, so this is the driver's plan for the same reports. */
  static PlacementReport of(
      ClusterState state, NodeReports reports, long nowMillis, ChangeResult change) {
    Plan plan = Planner.plan(state, reports, HealthView.observed(state, reports), nowMillis);
    PlacementSettings settings = PlacementSettings.of(state.placement());
    List<Step> steps =
        Stream.concat(
                plan.running().stream().map(step -> step(state, step, "running", nowMillis)),
                plan.steps().stream()
                    .map(step ->
                        step(state, step, step.waits() ? "waiting" : "starting", nowMillis)))
            .limit(MAX_STEPS)
            .toList();
    return new PlacementReport(
        change.summary(),
        change.dryRun(),
        change.changed(),
        settings.paused(),
        settings.all(),
        state.specs().values().stream()
            .filter(spec -> spec.getPinned() && spec.getState() != GroupState.GROUP_STATE_REMOVED)
            .map(GroupSpec::getName)
            .toList(),
        steps,
        plan.running().size() + plan.steps().size() - steps.size());
  }

  private static Step step(ClusterState state, PlanStep step, String phase, long nowMillis) {
    boolean hasNodes = step.rule() != PlacementRule.SHARE;
    return new Step(
        step.rule().text(),
        phase,
        Names.ofGroup(state, step.group()),
        hasNodes ? Names.ofNode(state, step.from()) : null,
        hasNodes && step.to() != 0 ? Names.ofNode(state, step.to()) : null,
        step.action(state),
        step.reason(),
        step.waitsFor(),
        step.startedAtMillis() == 0 ? 0 : Math.max(0, nowMillis - step.startedAtMillis()) / 1_000);
  }
}
