package dev.flotilla.control.planner;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.Cause;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import java.util.Optional;

/**
 * One step of a placement plan for one group: a replica move, a leadership transfer, or a change of
 * the group's points on the consistent-hash ring.
 *
 * @param rule the planning rule that produced the step, which also determines its kind
 * @param from the source node; for {@link PlacementRule#SHARE}, the current number of points
 * @param to the destination node, or 0 if none has been chosen; for {@link PlacementRule#SHARE},
 *     the new number of points
 * @param waitsFor why the step cannot start, or empty if it can start or is running
 * @param startedAtMillis the start time on the wall clock of the metadata group's leader, or 0 if
 *     the step is not running or was started by release 0.2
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
      PlacementRule rule,
      int group,
      int from,
      int to,
      String reason,
      Optional<String> blockReason) {
    return new PlanStep(rule, group, from, to, reason, blockReason.orElse(""), 0);
  }

  /** Returns the group's running replica move. */
  public static PlanStep ofReplicaMove(GroupSpec spec) {
    var move = spec.getReplicaMove();
    return running(spec, move.getFrom(), move.getTo(), move.getCause());
  }

  /** Returns the group's running leadership transfer. */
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

  public boolean isWaiting() {
    return !waitsFor.isEmpty();
  }

  /** Returns a description such as {@code move the replica of g1 from n3 to n7}. */
  public String action(ClusterState state) {
    GroupSpec spec = state.groupSpecs().get(group);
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
