package dev.flotilla.simulation.check;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import dev.flotilla.proto.health.v1.Symptom;
import dev.flotilla.simulation.check.NodeConditions.NodeCondition;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Objects;

/**
 * Checks the node health states (health marks) stored in the metadata group against the faults that
 * the simulator injected. Only an unresponsive node may be declared dead. Only a node that performs
 * worse than its peers may be marked degraded, and at most a minority of each group.
 *
 * @param world the simulation run, whose coverage marks count the noteworthy situations that it
 *     reaches
 * @param conditions the record of when faults may have slowed each node ({@code MAYBE_UNHEALTHY})
 *     or delayed its health reports ({@code MAYBE_UNREPORTED})
 */
public record HealthChecker(World world, NodeConditions conditions) {
  /**
   * How long before a node is marked degraded the causing fault may have occurred. A node's
   * performance is scored over a sliding window, and the score must stay bad for a while before the
   * node is marked.
   */
  private static final long FAULT_LOOKBACK_NANOS =
      PlacementLimits.HEALTH.window().plus(PlacementLimits.DEGRADED_AFTER).plusSeconds(2).toNanos();

  public void onStateChange(ClusterState before, ClusterState after) {
    for (int node : after.addresses().keySet()) {
      HealthMark previous = healthOf(before, node);
      HealthMark mark = healthOf(after, node);
      if (mark.getLiveness() != previous.getLiveness()) {
        checkLiveness(node, previous.getLiveness(), mark.getLiveness());
      }
      if (isDegraded(after, node) && !isDegraded(before, node)) {
        checkDegradedHadFault(node, mark);
        checkMinority(node, before, after);
      }
    }
  }

  private static HealthMark healthOf(ClusterState state, int node) {
    return state.healthMarks().getOrDefault(node, HealthMark.getDefaultInstance());
  }

  static boolean isDegraded(ClusterState state, int node) {
    return healthOf(state, node).getDegradedSinceMillis() != 0;
  }

  private void checkLiveness(int node, Liveness previous, Liveness current) {
    world.trace().message(0, "n" + node + " " + current);
    CoverageMarks marks = world.coverage();
    marks.hitIf(current == Liveness.LIVENESS_SUSPECT, CoverageMark.NODE_SUSPECT);
    marks.hitIf(
        previous == Liveness.LIVENESS_DEAD && current == Liveness.LIVENESS_ALIVE,
        CoverageMark.DEAD_NODE_CAME_BACK);
    if (current == Liveness.LIVENESS_DEAD) {
      marks.hit(CoverageMark.NODE_DECLARED_DEAD);
      long nowNanos = world.timeline().nowNanos();
      if (!conditions.lastedForDeadTimeout(node, NodeCondition.MAYBE_UNREPORTED, nowNanos)) {
        throw new Violation("only a silent node is declared dead", "n" + node);
      }
    }
  }

  private void checkDegradedHadFault(int node, HealthMark mark) {
    world.trace().message(0, "n" + node + " is degraded: " + mark.getReason());
    switch (mark.getSymptom()) {
      case SYMPTOM_SLOW_FSYNC -> world.coverage().hit(CoverageMark.DEGRADED_FOR_ITS_DISK);
      case SYMPTOM_PROCESS_PAUSES -> world.coverage().hit(CoverageMark.DEGRADED_FOR_PAUSES);
      case SYMPTOM_PACKET_LOSS -> world.coverage().hit(CoverageMark.DEGRADED_FOR_PACKET_LOSS);
      // Other nodes reach this node, but no balancer does.
      case SYMPTOM_NO_BALANCER -> world.coverage().hit(CoverageMark.DEGRADED_WITHOUT_BALANCERS);
      default -> {}
    }
    // Convert the wall-clock time to the simulation's virtual time.
    long atNanos = HostClock.timelineNanos(mark.getDegradedSinceMillis());
    List<Integer> unhealthy =
        world.hosts().stream()
            .map(Host::id)
            .filter(each ->
                conditions.durationBefore(
                        each, NodeCondition.MAYBE_UNHEALTHY, atNanos, FAULT_LOOKBACK_NANOS)
                    > 0)
            .toList();
    // Network symptoms are measured on a node's heartbeats with only a few peers. If most of those
    // peers are unhealthy, failure detection cannot determine which end is at fault.
    boolean isLinkSymptom =
        mark.getSymptom() == Symptom.SYMPTOM_PACKET_LOSS
            || mark.getSymptom() == Symptom.SYMPTOM_LATE_HEARTBEATS;
    if (!unhealthy.contains(node) && !(isLinkSymptom && unhealthy.size() >= 2)) {
      throw new Violation("only a sick node is degraded", "n" + node + ": " + mark.getReason());
    }
  }

  /**
   * Checks that at most a minority of each group is degraded. Skips a group whose membership is
   * changing, because the group may have gained a degraded voter after the control loop decided to
   * mark this node. The group's spec (desired state) shows such a change: either a replica is being
   * relocated, or the members index (the log index of the membership that the control loop last
   * saw) is not that of the group's current membership.
   */
  private static void checkMinority(int node, ClusterState before, ClusterState after) {
    for (GroupSpec spec : after.groupSpecs().values()) {
      List<Integer> voters =
          after.members(spec.getId()).stream()
              .filter(Member::getVoter)
              .map(Member::getNode)
              .toList();
      List<Integer> degraded = voters.stream().filter(each -> isDegraded(after, each)).toList();
      if (degraded.contains(node)
          && degraded.size() > Math.max(1, (voters.size() - 1) / 2)
          && !spec.hasReplicaMove()
          && spec.getMembersIndex()
              == Objects.requireNonNull(before.groups().get(spec.getId()))
                  .getMembers()
                  .getIndex()) {
        throw new Violation(
            "at most a minority of a group is degraded",
            "%s of the voters %s of g%d".formatted(degraded, voters, spec.getId()));
      }
    }
  }
}
