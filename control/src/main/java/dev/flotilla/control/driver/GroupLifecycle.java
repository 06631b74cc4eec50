package dev.flotilla.control.driver;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.quota.QuotaEnforcer;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Advances groups through their lifecycle. A bootstrapping ({@code FOUNDING}) group is activated
 * once it serves requests, which adds it to the consistent-hash ring that assigns the slots. A
 * draining group is removed once all its slots have migrated away.
 */
final class GroupLifecycle {
  /** How long a drained group is kept, so that watches can read its last changes. */
  static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The time at which each group was first seen to be drained, by group id. */
  private final SortedMap<Integer, Long> drainedSince = new TreeMap<>();

  private final QuotaEnforcer quotas;

  GroupLifecycle(QuotaEnforcer quotas) {
    this.quotas = quotas;
  }

  /** Returns the state changes that are due, which can be committed independently. */
  List<StateChange> dueChanges(ClusterState state, NodeReports reports, long nowNanos) {
    List<StateChange> changes = new ArrayList<>();
    for (GroupSpec spec : state.groupSpecs().values()) {
      int id = spec.getId();
      if (spec.getState() == GroupState.GROUP_STATE_FOUNDING && isServing(reports, id)) {
        changes.add(
            new StateChange(state)
                .put(spec.toBuilder().setState(GroupState.GROUP_STATE_ACTIVE).build()));
      }
      if (spec.getState() != GroupState.GROUP_STATE_DRAINING || !isDrained(state, id)) {
        drainedSince.remove(id);
      } else if (nowNanos - drainedSince.computeIfAbsent(id, _ -> nowNanos) >= LINGER_NANOS) {
        StateChange removal =
            new StateChange(state)
                .requireUnchanged(StateKeys.SLOTS)
                .requireNoWrites(StateKeys.SLOT_MOVES)
                .put(
                    spec.toBuilder()
                        .setState(GroupState.GROUP_STATE_REMOVED)
                        .clearReplicaMove()
                        .clearLeaderMove()
                        .build())
                .delete(StateKeys.GROUPS + id);
        // Quotas count evictions and rejected writes across all groups, so keep this group's share.
        quotas.keepCountersOfRemovedGroup(state, id, removal);
        changes.add(removal);
      }
    }
    return changes;
  }

  private static boolean isServing(NodeReports reports, int group) {
    return reports
        .leaderOf(group)
        .filter(leader -> leader.getAppliedIndex() > 0 && leader.getOutOfService().isEmpty())
        .isPresent();
  }

  private static boolean isDrained(ClusterState state, int group) {
    return state.slots().slotCount(group) == 0
        && state.slotMoves().values().stream()
            .noneMatch(move -> move.getSource() == group || move.getTarget() == group);
  }
}
