package dev.flotilla.control.driver;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.planner.PlacementRule;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.Cause;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.LeaderMove;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.control.v1.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the single placement write of one round of the {@link ClusterDriver}. The write records
 * the steps that start and end, and the timestamps from which the cooldowns between steps are
 * measured. It commits only if no step or setting has changed concurrently, so the limits on
 * concurrent steps hold even if a deposed leader's driver is still running.
 */
final class PlacementRound {
  /** Keeps the write within the transaction size limits. The next round handles the rest. */
  private static final int MAX_GROUPS = 50;

  private final ClusterState state;
  private final NodeReports reports;
  private final long nowMillis;
  private final StateChange change;
  private final SortedMap<Integer, GroupSpec.Builder> specs = new TreeMap<>();
  private final List<Consumer<PlacementListener>> notifications = new ArrayList<>();
  private boolean changesRing;

  PlacementRound(ClusterState state, NodeReports reports, long nowMillis) {
    this.state = state;
    this.reports = reports;
    this.nowMillis = Math.max(1, nowMillis);
    this.change =
        new StateChange(state)
            .requireNoWrites(StateKeys.GROUP_SPECS)
            .requireNoWrites(StateKeys.NODES)
            .requireNoWrites(StateKeys.HEALTH)
            .requireUnchanged(StateKeys.RESTART_PERMIT)
            .requireUnchanged(StateKeys.PLACEMENT);
  }

  /** Returns the builder for the group's spec, or null if the write has no room for it. */
  private GroupSpec.@Nullable Builder edit(int group) {
    if (specs.size() < MAX_GROUPS) {
      specs.computeIfAbsent(
          group, _ -> Objects.requireNonNull(state.groupSpecs().get(group)).toBuilder());
    }
    return specs.get(group);
  }

  void endStep(PlanStep step, boolean done) {
    GroupSpec.Builder spec = edit(step.group());
    if (spec == null) {
      return;
    }
    if (step.rule().movesLeader()) {
      spec.clearLeaderMove();
    } else {
      change.requireUnchanged(StateKeys.GROUPS + step.group());
      recordMembershipChange(spec.clearReplicaMove());
    }
    notifications.add(listener -> listener.onStepEnded(step, done, state));
  }

  /** Starts the steps that are due, and completes the removal of one drained node. */
  void start(Plan plan) {
    plan.startableSteps().forEach(this::start);
    if (!plan.drained().isEmpty()) {
      // Removal also ends the node's maintenance mode ("paused").
      NodeSpec node = Objects.requireNonNull(state.nodes().get(plan.drained().first()));
      change
          .requireNoWrites(StateKeys.GROUPS)
          .put(node.toBuilder().setState(NodeState.NODE_STATE_REMOVED).clearPaused().build());
    }
  }

  private void start(PlanStep step) {
    GroupSpec.Builder spec = edit(step.group());
    if (spec == null) {
      return;
    }
    Cause.Builder cause =
        Cause.newBuilder()
            .setRule(step.rule().text())
            .setReason(step.reason())
            .setStartedAtMillis(nowMillis);
    notifications.add(listener -> listener.onStepStarted(step, state));
    if (step.rule() == PlacementRule.SHARE) {
      changeRingPoints(spec, step);
    } else if (step.rule().movesLeader()) {
      long term = reports.leaderOf(step.group()).map(ReplicaStatus::getTerm).orElse(0L);
      spec.setLeaderMove(
          LeaderMove.newBuilder()
              .setFrom(step.from())
              .setTo(step.to())
              .setTerm(term)
              .setCause(cause));
    } else {
      change.requireUnchanged(StateKeys.GROUPS + step.group());
      ReplicaMove.Builder move = ReplicaMove.newBuilder().setFrom(step.from()).setTo(step.to());
      spec.setReplicaMove(move.setCause(cause));
    }
  }

  /**
   * Changes the group's number of points on the consistent-hash ring. The step completes with this
   * write, and slots are then migrated to match the ring.
   */
  private void changeRingPoints(GroupSpec.Builder spec, PlanStep step) {
    long totalBytes =
        state.ringGroups().stream().mapToLong(group -> reports.bytesOf(group.id())).sum();
    spec.clearUnevenSinceMillis()
        .setShare(
            Share.newBuilder()
                .setPoints(step.to())
                .setGrew(step.to() > step.from())
                .setTotalBytes(totalBytes));
    change.allowSlotMoves();
    changesRing = true;
    notifications.add(listener -> listener.onStepEnded(step, /* done= */ true, state));
  }

  /**
   * Records the time at which a group's membership changed outside a planned step, and at which its
   * data size became unbalanced. The latter is cleared when the size is balanced again.
   */
  void recordTimestamps(Plan plan) {
    for (GroupLayout group : state.groups().values()) {
      GroupSpec stored = state.groupSpecs().get(group.getId());
      if (stored == null) {
        continue;
      }
      boolean changed =
          !stored.hasReplicaMove() && group.getMembers().getIndex() != stored.getMembersIndex();
      boolean uneven = plan.uneven().contains(group.getId());
      boolean balanceChanged = uneven != (stored.getUnevenSinceMillis() != 0);
      GroupSpec.Builder spec = changed || balanceChanged ? edit(group.getId()) : null;
      if (spec != null && changed) {
        recordMembershipChange(spec);
      }
      if (spec != null && balanceChanged) {
        spec.setUnevenSinceMillis(uneven ? nowMillis : 0);
      }
    }
  }

  private void recordMembershipChange(GroupSpec.Builder spec) {
    GroupLayout group = state.groups().get(spec.getId());
    if (group != null) {
      spec.setMembersIndex(group.getMembers().getIndex()).setMembersChangedAtMillis(nowMillis);
    }
  }

  /** Returns the accumulated change, which may be empty. */
  StateChange change() {
    specs.values().forEach(spec -> change.put(spec.build()));
    // Store the start time and the number of slots to migrate, from which progress is computed.
    if (changesRing) {
      var desired = change.result().desiredSlots();
      long slots =
          IntStream.range(0, Slots.COUNT)
              .filter(slot -> desired.groupOf(slot) != state.slots().groupOf(slot))
              .count();
      change.put(
          Resharding.newBuilder().setStartedAtMillis(nowMillis).setSlots((int) slots).build());
    }
    return change;
  }

  /** Reports the started and ended steps. Call this after the change has committed. */
  void notifyListener(PlacementListener listener) {
    notifications.forEach(each -> each.accept(listener));
  }
}
