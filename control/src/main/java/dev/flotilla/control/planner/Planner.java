package dev.flotilla.control.planner;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Restart;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Plans all replica moves, leadership transfers and changes to the groups' shares of the slots. The
 * rules run in order of urgency against a {@link Draft}. Planning is a pure function.
 */
public final class Planner {
  private Planner() {}

  /** Computes the plan at the given wall-clock time. */
  public static Plan plan(
      ClusterState state, NodeReports reports, HealthView health, long nowMillis) {
    PlacementSettings settings = PlacementSettings.of(state.placement());
    Draft draft = new Draft(state, reports, health);
    int restarting = state.restart(nowMillis).map(Restart::getNode).orElse(0);
    draft.nodes().forEach(node -> node.restarting = node.id == restarting);
    SortedSet<Integer> drained = drainedNodes(draft);
    SafetyLimits limits = new SafetyLimits(draft, settings, nowMillis);
    VoterRules voters = new VoterRules(draft, limits, settings);
    LeaderRules leaders = new LeaderRules(draft, limits);

    leaders.moveOffDegradedOrPaused();
    leaders.moveToPreferredSite();
    voters.replaceDeadReplicas();
    voters.drainLeavingNodes();
    voters.spreadOverFailureDomains();
    SortedSet<Integer> unbalancedGroups = new DataSizeBalance(draft, limits, settings).plan();
    new ReplicaBalance(draft, limits).plan();
    leaders.balance(settings.colocatesLeaders());
    return new Plan(
        List.copyOf(draft.running), List.copyOf(draft.steps), drained, unbalancedGroups);
  }

  private static SortedSet<Integer> drainedNodes(Draft draft) {
    SortedSet<Integer> drained = new TreeSet<>();
    for (DraftNode node : draft.nodes()) {
      if (node.spec.getState() == NodeState.NODE_STATE_DRAINING && node.groups.isEmpty()) {
        drained.add(node.id);
      }
    }
    draft.running.forEach(step -> drained.remove(step.from()));
    return drained;
  }
}
