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
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.HostClock;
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
 * or changes a group's share of the slots. A step must respect the stored metadata immediately, but
 * a simulated node's true condition, such as being down, only once the driver (the control loop
 * that runs the planner) must have detected it.
 */
public final class PlannerStepChecker {
  /** The allowed drift between the clocks of two machines. */
  private static final long TOLERANCE_NANOS = 100_000_000L;

  /**
   * A step that the planner has started.
   *
   * @param rule the reason for the step. EVACUATE moves a leader off a node that is slow
   *     ("degraded") or paused for maintenance, and PREFER to a preferred site (data center).
   *     REPAIR replaces a dead node's replica, DRAIN empties a node on an operator's order, and
   *     SPREAD distributes voters over zones. SHARE, REPLICAS and LEADERS balance data sizes,
   *     replica counts and leader counts. EVACUATE, REPAIR and DRAIN are urgent, and the other
   *     rules are optional
   * @param atNanos the virtual time ("timeline") at which the driver decided on the step
   */
  private record StartedStep(PlacementRule rule, int group, int from, int to, long atNanos) {
    StartedStep(Cause cause, int group, int from, int to) {
      this(
          PlacementRule.valueOf(cause.getRule().toUpperCase(Locale.ROOT)),
          group,
          from,
          to,
          HostClock.timelineNanos(cause.getStartedAtMillis()));
    }

    void require(boolean condition, String safetyLimit) {
      if (!condition) {
        throw new Violation(safetyLimit, toString());
      }
    }

    @Override
    public String toString() {
      return "%s of g%d from %d to %d at %d ms"
          .formatted(rule, group, from, to, atNanos / 1_000_000);
    }
  }

  private final World world;

  /**
   * The history of the nodes' true conditions. A node is {@code NOT_READY} until it reaches a
   * minimum uptime. A {@code MAYBE_} condition holds during any fault that could have the effect;
   * "unreported" means that the node's reports are late or missing.
   */
  private final NodeConditions conditions;

  private final VoterChecker voters;

  /** The most recently started leadership transfer of each group. */
  private final Map<Integer, StartedStep> transfers = new TreeMap<>();

  private long stepCount;

  public PlannerStepChecker(World world, NodeConditions conditions, VoterChecker voters) {
    this.world = world;
    this.conditions = conditions;
    this.voters = voters;
  }

  /** Returns the number of steps started so far. */
  public long stepCount() {
    return stepCount;
  }

  public void onStateChange(ClusterState before, ClusterState after) {
    for (GroupSpec spec : after.groupSpecs().values()) {
      int group = spec.getId();
      GroupSpec previous = before.groupSpecs().getOrDefault(group, GroupSpec.getDefaultInstance());
      ReplicaMove move = spec.getReplicaMove();
      if (spec.hasReplicaMove() && !move.equals(previous.getReplicaMove())) {
        StartedStep step =
            checkCommonLimits(
                new StartedStep(move.getCause(), group, move.getFrom(), move.getTo()), before);
        step.require(!previous.hasReplicaMove(), "a group has one change of members at a time");
        checkReplicaMove(step, before, after);
      } else if (previous.hasReplicaMove() && !spec.hasReplicaMove()) {
        boolean arrived = nodesOf(after, group).contains(previous.getReplicaMove().getTo());
        world.coverage().hitIf(!arrived, CoverageMark.REPLICA_MOVE_GIVEN_UP);
      }
      LeaderMove transfer = spec.getLeaderMove();
      if (spec.hasLeaderMove() && !transfer.equals(previous.getLeaderMove())) {
        checkTransfer(
            checkCommonLimits(
                new StartedStep(transfer.getCause(), group, transfer.getFrom(), transfer.getTo()),
                before),
            before);
      } else if (previous.hasLeaderMove() && !spec.hasLeaderMove()) {
        Host leader = world.leader(group);
        if (leader == null || leader.id() != previous.getLeaderMove().getTo()) {
          transfers.remove(group);
        }
      }
      if (spec.hasShare() && !spec.getShare().equals(previous.getShare())) {
        long atNanos =
            HostClock.timelineNanos(after.resharding().orElseThrow().getStartedAtMillis());
        checkShare(
            checkCommonLimits(new StartedStep(PlacementRule.SHARE, group, 0, 0, atNanos), before),
            before);
      }
    }
  }

  /**
   * Records a step, and checks the safety limits that apply to every kind of step. A coverage mark
   * counts a situation that simulation runs should reach.
   */
  private StartedStep checkCommonLimits(StartedStep step, ClusterState state) {
    stepCount++;
    world.trace().message(0, step.toString());
    world
        .coverage()
        .hit(
            switch (step.rule) {
              case EVACUATE -> CoverageMark.LEADER_EVACUATED;
              case PREFER -> CoverageMark.LEADER_PREFERRED;
              case REPAIR -> CoverageMark.VOTER_REPAIRED;
              case DRAIN -> CoverageMark.VOTER_DRAINED;
              case SPREAD -> CoverageMark.VOTER_SPREAD;
              case SHARE -> CoverageMark.SHARE_CHANGED;
              case REPLICAS -> CoverageMark.REPLICA_BALANCED;
              case LEADERS -> CoverageMark.LEADER_BALANCED;
            });
    if (step.rule == PlacementRule.DRAIN) {
      step.require(
          node(state, step.from).getState() != NodeState.NODE_STATE_ACTIVE,
          "only an operator drains a node");
    } else {
      step.require(
          PlacementLimits.setting(state, "paused").equals("false"),
          "only orders run while placement is paused");
      long unresponsive =
          state.nodes().values().stream()
              .filter(node -> node.getState() == NodeState.NODE_STATE_ACTIVE && !node.getPaused())
              .filter(node -> replicasOf(state, node.getId()) > 0)
              .filter(node -> mustBeDetected(node.getId(), NodeCondition.DOWN, step))
              .count();
      step.require(
          3 * unresponsive <= state.addresses().size() || movesLeaderToPreferredSite(step),
          "only orders run while more than a third of the nodes are silent");
    }
    if (step.rule != PlacementRule.SHARE) {
      step.require(
          !mustBeDetected(step.to, NodeCondition.DOWN, step),
          "no step lowers the number of live voters");
      step.require(!node(state, step.to).getPaused(), "a paused node gets nothing");
      step.require(
          step.rule.isUrgent() || !mustBeDetected(step.to, NodeCondition.NOT_READY, step),
          "a node that has just started gets nothing");
    }
    return step;
  }

  /** Returns whether the step moves a leader to a more preferred (lower-numbered) site. */
  private boolean movesLeaderToPreferredSite(StartedStep step) {
    Topology topology = world.topology();
    return topology.hasSites()
        && step.rule.movesLeader()
        && topology.site(step.to) < topology.site(step.from);
  }

  private void checkReplicaMove(StartedStep step, ClusterState before, ClusterState after) {
    List<ReplicaMove> running =
        after.groupSpecs().values().stream()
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
        !mustBeDetected(step.to, NodeCondition.DISK_OVER_LIMIT, step), "a target's disk has room");
    int limit = Integer.parseInt(PlacementLimits.setting(before, "max-replicas"));
    step.require(
        limit == 0 || replicasOf(after, step.to) <= limit,
        "a target stays within its limit of replicas");
    if (step.rule == PlacementRule.REPAIR) {
      step.require(!node(before, step.from).getPaused(), "a paused node is not replaced");
      step.require(
          conditions.lastedForDeadTimeout(
              step.from, NodeCondition.MAYBE_UNRESPONSIVE, step.atNanos),
          "only a dead node is replaced");
    } else {
      checkOptionalMove(step, before, running);
    }
  }

  private void checkOptionalMove(StartedStep step, ClusterState before, List<ReplicaMove> running) {
    step.require(!hasUrgent(running), "repairs and drains go first");
    step.require(
        running.size() <= PlacementLimits.MAX_CONCURRENT_REPLICA_MOVES,
        "few replicas move at once");
    step.require(
        nodesOf(before, step.group).stream()
            .noneMatch(node -> mustBeDetected(node, NodeCondition.DOWN, step)),
        "a group that lacks a voter is left alone");
    step.require(
        // The earliest time at which the group's latest voter replacement can have happened.
        voters.replacedAfterNanos(step.group).stream().noneMatch(at -> isWithinCooldown(step, at)),
        "a group's members rest after a change");
    step.require(
        step.rule != PlacementRule.REPLICAS
            || running.size() > 1
            || replicasOf(before, step.from) - replicasOf(before, step.to) >= 2,
        "balancing shrinks the spread");
  }

  private static boolean hasUrgent(List<ReplicaMove> moves) {
    return moves.stream()
        .anyMatch(move -> new StartedStep(move.getCause(), 0, 0, 0).rule.isUrgent());
  }

  private void checkTransfer(StartedStep step, ClusterState before) {
    step.require(!HealthChecker.isDegraded(before, step.to), "a degraded node gets no leadership");
    StartedStep last = transfers.put(step.group, step);
    // Two optional transfers in a group must be a cooldown period apart. But the planner learns of
    // the last transfer only from the old leader's status report. So an early transfer is excused
    // if that node has left the group, or may have failed to report the transfer, as after a
    // restart.
    if (step.rule == PlacementRule.LEADERS
        && last != null
        && isWithinCooldown(step, last.atNanos)) {
      long spanNanos = step.atNanos - last.atNanos + TOLERANCE_NANOS;
      step.require(
          !nodesOf(before, step.group).contains(last.from)
              || conditions.durationBefore(
                      last.from, NodeCondition.MAYBE_UNREPORTED, step.atNanos, spanNanos)
                  > 0,
          "a group's leadership rests after a transfer");
    }
  }

  private void checkShare(StartedStep step, ClusterState state) {
    for (int node : state.addresses().keySet()) {
      step.require(
          replicasOf(state, node) == 0
              || !(mustBeDetected(node, NodeCondition.DOWN, step)
                  || HealthChecker.isDegraded(state, node)),
          "slots rest while commits are slow");
    }
  }

  private static boolean isWithinCooldown(StartedStep step, long lastNanos) {
    return step.atNanos - lastNanos < PlacementLimits.COOLDOWN.toNanos() - TOLERANCE_NANOS;
  }

  private boolean mustBeDetected(int node, NodeCondition condition, StartedStep step) {
    return conditions.mustBeDetected(node, condition, step.atNanos);
  }

  private static NodeSpec node(ClusterState state, int id) {
    return Objects.requireNonNull(state.nodes().get(id));
  }

  private static List<Integer> nodesOf(ClusterState state, int group) {
    return state.members(group).stream().map(Member::getNode).toList();
  }

  /** Returns the number of replicas that a node will have once the running relocations finish. */
  private static long replicasOf(ClusterState state, int node) {
    return state.groupSpecs().values().stream()
        .filter(spec -> spec.getReplicaMove().getFrom() != node)
        .filter(spec ->
            spec.getReplicaMove().getTo() == node || nodesOf(state, spec.getId()).contains(node))
        .count();
  }
}
