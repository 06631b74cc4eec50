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
 * The planner's steps and settings. The HTTP API serializes these records directly, so their
 * component names are part of the API.
 *
 * @param summary a one-sentence description of the requested change, or empty if none was requested
 * @param changed whether the change was stored; false for a dry run, or if nothing needed to change
 * @param pinned the groups whose replicas move only off dead or draining nodes
 * @param steps the plan after the change: the running steps, followed by the starting and waiting
 *     ones in order of urgency
 * @param moreSteps the number of steps omitted from the list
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
   * One step of the plan.
   *
   * @param rule the rule that produced the step, such as {@code repair}
   * @param state {@code running}, {@code starting} or {@code waiting}
   * @param from the source node, or null if the step changes a group's share of the slots
   * @param to the destination node, or null if the step has none or none has been chosen yet
   * @param waitsFor why the step cannot start, or empty if it is not waiting
   * @param seconds how long the step has been running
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

  /** Returns the report for a read-only request, whose change result is empty. */
  public static PlacementReport of(ClusterState state, NodeReports reports, long nowMillis) {
    return of(
        state,
        reports,
        nowMillis,
        new ChangeResult(
            "",
            /* dryRun= */ false,
            /* changed= */ false,
            /* slots= */ 0,
            /* bytes= */ 0,
            /* seconds= */ 0,
            List.of()));
  }

  /**
   * Builds the report by running the planner locally. The planner is stateless, so the metadata
   * group's leader computes the same plan from the same node reports.
   */
  static PlacementReport of(
      ClusterState state, NodeReports reports, long nowMillis, ChangeResult change) {
    Plan plan = Planner.plan(state, reports, HealthView.fromPoll(state, reports), nowMillis);
    PlacementSettings settings = PlacementSettings.of(state.placement());
    List<Step> steps =
        Stream.concat(
                plan.running().stream().map(step -> step(state, step, "running", nowMillis)),
                plan.steps().stream()
                    .map(step ->
                        step(state, step, step.isWaiting() ? "waiting" : "starting", nowMillis)))
            .limit(MAX_STEPS)
            .toList();
    return new PlacementReport(
        change.summary(),
        change.dryRun(),
        change.changed(),
        settings.paused(),
        settings.all(),
        state.groupSpecs().values().stream()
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
