package dev.flotilla.control.planner;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.Cause;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import java.util.Optional;

/**
 * One change of one group.
 *
 * @param from a node; for {@link PlacementRule#SHARE}, the group's points so far
 * @param to a node, or 0 while there is none; for {@link PlacementRule#SHARE}, the new points
 * @param reason why the step is wanted
 * @param waitsFor why it may not start; empty when it may, or runs
 * @param startedAtMillis on the driver's wall clock; 0 = it does not run, or release 0.2 began it
 */
public record PlanStep(
    PlacementRule rule,
    int group,
    int from,
    int to,
    String reason,
    String waitsFor,
    long startedAtMillis) {

  static PlanStep of(
      PlacementRule rule, int group, int from, int to, String reason, Optional<String> brake) {
    return new PlanStep(rule, group, from, to, reason, brake.orElse(""), 0);
  }

  /** The group's running move of a replica. */
  public static PlanStep ofReplicaMove(GroupSpec spec) {
    var move = spec.getReplicaMove();
    return running(spec, move.getFrom(), move.getTo(), move.getCause());
  }

  /** The group's running move of its leadership. */
  public static PlanStep ofLeaderMove(GroupSpec spec) {
    var move = spec.getLeaderMove();
    return running(spec, move.getFrom(), move.getTo(), move.getCause());
  }

  private static PlanStep running(GroupSpec spec, int from, int to, Cause cause) {
    String reason = cause.getReason().isEmpty() ? "its node is being removed" : cause.getReason();
    return new PlanStep(
        PlacementRule.of(cause.getRule()),
        spec.getId(),
        from,
        to,
        reason,
        "",
        cause.getStartedAtMillis());
  }

  public boolean waits() {
    return !waitsFor.isEmpty();
  }

  /** As in {@code move the replica of g1 from n3 to n7}. */
  public String action(ClusterState state) {
    GroupSpec spec = state.specs().get(group);
    String name = spec == null ? "g" + group : spec.getName();
    if (rule == PlacementRule.SHARE) {
      return "change the points of %s on the ring from %s to %s".formatted(name, from, to);
    }
    return "move the %s of %s from %s%s"
        .formatted(
            rule.movesLeader() ? "leadership" : "replica",
            name,
            nameOf(state, from),
            to == 0 ? "" : " to " + nameOf(state, to));
  }

  private static String nameOf(ClusterState state, int node) {
    NodeSpec spec = state.nodes().get(node);
    return spec == null ? "n" + node : spec.getName();
  }
}
