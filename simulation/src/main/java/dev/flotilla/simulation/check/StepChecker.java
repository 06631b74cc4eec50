package dev.flotilla.simulation.check;

import dev.flotilla.control.planner.PlacementRule;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.Cause;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.LeaderMove;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.simulation.check.NodeConditions.NodeCondition;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Checks that the planner, which places replicas and leaders, respects its safety limits in each
 * step that it records in the metadata group. A step relocates a replica, transfers a leadership,
 * or changes a group's share of the slots. A node's condition counts once the driver (the control
 * loop that runs the planner) must have detected it, whereas the stored metadata counts
 * immediately.
 */
public final class StepChecker {
  /** The allowed drift between the clocks of two machines. */
  private static final long TOLERANCE_NANOS = 100_000_000L;

  /**
   * A step that the planner has started.
   *
   * @param atNanos the time at which the driver decided on the step
   */
  private record Started(PlacementRule rule, int group, int from, int to, long atNanos) {
    Started(Cause cause, int group, int from, int to) {
      this(
          PlacementRule.valueOf(cause.getRule().toUpperCase(Locale.ROOT)),
          group,
          from,
          to,
          HostClock.timelineNanos(cause.getStartedAtMillis()));
    }

    void require(boolean holds, String brake) {
      if (!holds) {
        throw new Violation(brake, toString());
      }
    }

    @Override
    public String toString() {
      return "%s of g%d from %d to %d at %d ms"
          .formatted(rule, group, from, to, atNanos / 1_000_000);
    }
  }

  private final World world;
  private final NodeConditions conditions;
  private final VoterChecker voters;

  /** The most recently started leadership transfer of each group. */
  private final Map<Integer, Started> transfers = new TreeMap<>();

  private long steps;

  public StepChecker(World world, NodeConditions conditions, VoterChecker voters) {
    this.world = world;
    this.conditions = conditions;
    this.voters = voters;
  }

  /** Returns the number of steps started so far. */
  public long steps() {
    return steps;
  }

  public void changed(ClusterState before, ClusterState after) {
    for (GroupSpec spec : after.specs().values()) {
      int group = spec.getId();
      GroupSpec was = before.specs().getOrDefault(group, GroupSpec.getDefaultInstance());
      ReplicaMove move = spec.getReplicaMove();
      if (spec.hasReplicaMove() && !move.equals(was.getReplicaMove())) {
        Started step =
            begin(new Started(move.getCause(), group, move.getFrom(), move.getTo()), before);
        step.require(!was.hasReplicaMove(), "a group has one change of members at a time");
        checkReplicaMove(step, before, after);
      } else if (was.hasReplicaMove() && !spec.hasReplicaMove()) {
        boolean arrived = nodesOf(after, group).contains(was.getReplicaMove().getTo());
        world.marks().hitIf(!arrived, Mark.REPLICA_MOVE_GIVEN_UP);
      }
      LeaderMove transfer = spec.getLeaderMove();
      if (spec.hasLeaderMove() && !transfer.equals(was.getLeaderMove())) {
        checkTransfer(
            begin(
                new Started(transfer.getCause(), group, transfer.getFrom(), transfer.getTo()),
                before),
            before);
      } else if (was.hasLeaderMove() && !spec.hasLeaderMove()) {
        Host leader = world.leader(group);
        if (leader == null || leader.id() != was.getLeaderMove().getTo()) {
          transfers.remove(group);
        }
      }
      if (spec.hasShare() && !spec.getShare().equals(was.getShare())) {
        long atNanos =
            HostClock.timelineNanos(after.resharding().orElseThrow().getStartedAtMillis());
        checkShare(begin(new Started(PlacementRule.SHARE, group, 0, 0, atNanos), before), before);
      }
    }
  }

  /** Records a step, and checks the safety limits that apply to every kind of step. */
  private Started begin(Started step, ClusterState state) {
    steps++;
    world.trace().note(0, step.toString());
    world
        .marks()
        .hit(
            switch (step.rule) {
              case EVACUATE -> Mark.LEADER_EVACUATED;
              case PREFER -> Mark.LEADER_PREFERRED;
              case REPAIR -> Mark.VOTER_REPAIRED;
              case DRAIN -> Mark.VOTER_DRAINED;
              case SPREAD -> Mark.VOTER_SPREAD;
              case SHARE -> Mark.SHARE_CHANGED;
              case REPLICAS -> Mark.REPLICA_BALANCED;
              case LEADERS -> Mark.LEADER_BALANCED;
            });
    if (step.rule == PlacementRule.DRAIN) {
      step.require(
          node(state, step.from).getState() != NodeState.NODE_STATE_ACTIVE,
          "only an operator drains a node");
    } else {
      step.require(
          PlacementLimits.setting(state, "paused").equals("false"),
          "only orders run while placement is paused");
      long silent =
          state.nodes().values().stream()
              .filter(node -> node.getState() == NodeState.NODE_STATE_ACTIVE && !node.getPaused())
              .filter(node -> replicasOf(state, node.getId()) > 0)
              .filter(node -> isKnown(node.getId(), NodeCondition.DOWN, step))
              .count();
      step.require(
          3 * silent <= state.addresses().size() || leadsToBetterSite(step),
          "only orders run while more than a third of the nodes are silent");
    }
    if (step.rule != PlacementRule.SHARE) {
      step.require(
          !isKnown(step.to, NodeCondition.DOWN, step), "no step lowers the number of live voters");
      step.require(!node(state, step.to).getPaused(), "a paused node gets nothing");
      step.require(
          step.rule.isUrgent() || !isKnown(step.to, NodeCondition.NOT_READY, step),
          "a node that has just started gets nothing");
    }
    return step;
  }

  private boolean leadsToBetterSite(Started step) {
    Topology topology = world.topology();
    return topology.hasSites()
        && step.rule.movesLeader()
        && topology.site(step.to) < topology.site(step.from);
  }

  private void checkReplicaMove(Started step, ClusterState before, ClusterState after) {
    List<ReplicaMove> running =
        after.specs().values().stream()
            .filter(GroupSpec::hasReplicaMove)
            .map(GroupSpec::getReplicaMove)
            .toList();
    step.require(
        running.stream().filter(move -> move.getTo() == step.to).count() == 1,
        "a node receives one snapshot at a time");
    if (step.rule == PlacementRule.DRAIN) {
      return;
    }
    step.require(
        !isKnown(step.to, NodeCondition.DISK_OVER_LIMIT, step), "a target's disk has room");
    int limit = Integer.parseInt(PlacementLimits.setting(before, "max-replicas"));
    step.require(
        limit == 0 || replicasOf(after, step.to) <= limit,
        "a target stays within its limit of replicas");
    if (step.rule == PlacementRule.REPAIR) {
      step.require(!node(before, step.from).getPaused(), "a paused node is not replaced");
      step.require(
          conditions.lastedUntilDead(step.from, NodeCondition.MAYBE_UNHEARD, step.atNanos),
          "only a dead node is replaced");
    } else {
      checkOptionalMove(step, before, running);
    }
  }

  private void checkOptionalMove(Started step, ClusterState before, List<ReplicaMove> running) {
    step.require(!hasUrgent(running), "repairs and drains go first");
    step.require(running.size() <= PlacementLimits.MAX_MOVES, "few replicas move at once");
    step.require(
        nodesOf(before, step.group).stream()
            .noneMatch(node -> isKnown(node, NodeCondition.DOWN, step)),
        "a group that lacks a voter is left alone");
    step.require(
        voters.replacedAfterNanos(step.group).stream().noneMatch(at -> isTooSoon(step, at)),
        "a group's members rest after a change");
    step.require(
        step.rule != PlacementRule.REPLICAS
            || running.size() > 1
            || replicasOf(before, step.from) - replicasOf(before, step.to) >= 2,
        "balancing shrinks the spread");
  }

  private static boolean hasUrgent(List<ReplicaMove> moves) {
    return moves.stream().anyMatch(move -> new Started(move.getCause(), 0, 0, 0).rule.isUrgent());
  }

  private void checkTransfer(Started step, ClusterState before) {
    step.require(!HealthChecker.isDegraded(before, step.to), "a degraded node gets no leadership");
    Started last = transfers.put(step.group, step);
    // The cooldown may be lost, because only the replica that was asked to transfer remembers the
    // transfer, and only until its process restarts.
    if (step.rule == PlacementRule.LEADERS && last != null && isTooSoon(step, last.atNanos)) {
      long spanNanos = step.atNanos - last.atNanos + TOLERANCE_NANOS;
      step.require(
          !nodesOf(before, step.group).contains(last.from)
              || conditions.durationBefore(
                      last.from, NodeCondition.MAYBE_UNREPORTED, step.atNanos, spanNanos)
                  > 0,
          "a group's leadership rests after a transfer");
    }
  }

  private void checkShare(Started step, ClusterState state) {
    for (int node : state.addresses().keySet()) {
      step.require(
          replicasOf(state, node) == 0
              || !(isKnown(node, NodeCondition.DOWN, step)
                  || HealthChecker.isDegraded(state, node)),
          "slots rest while commits are slow");
    }
  }

  private static boolean isTooSoon(Started step, long lastNanos) {
    return step.atNanos - lastNanos < PlacementLimits.COOLDOWN.toNanos() - TOLERANCE_NANOS;
  }

  private boolean isKnown(int node, NodeCondition condition, Started step) {
    return conditions.isKnown(node, condition, step.atNanos);
  }

  private static NodeSpec node(ClusterState state, int id) {
    return Objects.requireNonNull(state.nodes().get(id));
  }

  private static List<Integer> nodesOf(ClusterState state, int group) {
    return state.members(group).stream().map(Member::getNode).toList();
  }

  /** Returns the number of replicas that a node will have once the running relocations finish. */
  private static long replicasOf(ClusterState state, int node) {
    return state.specs().values().stream()
        .filter(spec -> spec.getReplicaMove().getFrom() != node)
        .filter(spec ->
            spec.getReplicaMove().getTo() == node || nodesOf(state, spec.getId()).contains(node))
        .count();
  }
}
