package dev.flotilla.control.operations;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.planner.PlacementRule;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.planner.Planner;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Describes for operators the topology changes in progress, and what blocks them: groups that are
 * bootstrapping or being removed, replica moves, and node removals, but not slot migrations.
 */
final class PendingTopologyChanges {
  private PendingTopologyChanges() {}

  static List<String> describe(
      ClusterState state, NodeReports reports, HealthView health, long nowMillis) {
    List<String> steps = new ArrayList<>();
    for (GroupSpec spec : state.groupSpecs().values()) {
      if (spec.getState() == GroupState.GROUP_STATE_FOUNDING) {
        steps.add(describeBootstrap(state, reports, spec));
      } else if (spec.getState() == GroupState.GROUP_STATE_DRAINING) {
        steps.add("removing " + spec.getName());
      }
      if (spec.hasReplicaMove()) {
        steps.add(describeReplicaMove(state, reports, spec));
      }
    }
    List<NodeSpec> leaving =
        state.nodes().values().stream()
            .filter(node -> node.getState() == NodeState.NODE_STATE_DRAINING)
            .toList();
    if (!leaving.isEmpty()) {
      // The replica placement plan says why a draining node's replicas cannot move yet.
      Plan plan = Planner.plan(state, reports, health, nowMillis);
      leaving.forEach(node -> steps.add(describeNodeRemoval(state, plan, node)));
    }
    return steps;
  }

  /** Describes a bootstrapping group, with the founders that are unreachable or lost their disk. */
  private static String describeBootstrap(ClusterState state, NodeReports reports, GroupSpec spec) {
    String missingNodes =
        spec.getFoundersList().stream()
            .filter(founder ->
                reports
                    .of(founder.getNode())
                    .filter(status -> status.getIncarnation() == founder.getIncarnation())
                    .isEmpty())
            .map(founder -> Names.ofNode(state, founder.getNode()))
            .collect(Collectors.joining(", "));
    return "founding "
        + spec.getName()
        + (missingNodes.isEmpty() ? "" : ": waits for " + missingNodes);
  }

  private static String describeReplicaMove(
      ClusterState state, NodeReports reports, GroupSpec spec) {
    int to = spec.getReplicaMove().getTo();
    String target = Names.ofNode(state, to);
    Optional<String> obstacle =
        reports.leaderOf(spec.getId()).isEmpty()
            ? Optional.of(spec.getName() + " has no leader")
            : reports.replicaRejectionReason(to, spec.getId()).map(why -> target + " " + why);
    return "moving the replica of %s from %s to %s%s"
        .formatted(
            spec.getName(),
            Names.ofNode(state, spec.getReplicaMove().getFrom()),
            target,
            obstacle.map(why -> ": " + why).orElse(""));
  }

  private static String describeNodeRemoval(ClusterState state, Plan plan, NodeSpec node) {
    return "removing "
        + node.getName()
        + plan.steps().stream()
            .filter(step -> step.rule() == PlacementRule.DRAIN && step.from() == node.getId())
            .filter(PlanStep::isWaiting)
            .findFirst()
            .map(step ->
                ": its replica of %s waits: %s"
                    .formatted(Names.ofGroup(state, step.group()), step.waitsFor()))
            .orElse("");
  }
}
