package dev.flotilla.backup.recover;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.Collection;
import java.util.Objects;

/** What a recovery writes to {@code meta}. */
final class MetaChanges {
  private MetaChanges() {}

  /**
   * Removes the lost nodes, and ends what was under way with the group's old members. Its moves
   * that are not decided are aborted: the old group may have sealed one, which a driver could still
   * commit.
   */
  static StateChange fence(ClusterState state, int group, Collection<Integer> lost) {
    StateChange change = new StateChange(state).requireUnchanged(StateKeys.SLOTS);
    for (NodeSpec node : state.nodes().values()) {
      if (lost.contains(node.getId()) && !ClusterSurvey.isRemoved(node)) {
        change.put(node.toBuilder().setState(NodeState.NODE_STATE_REMOVED).build());
      }
    }
    GroupSpec spec = Objects.requireNonNull(state.specs().get(group));
    change.put(spec.toBuilder().clearFounders().clearReplicaMove().build());
    state
        .moves()
        .forEach((source, move) -> {
          if (move.getPhase() == MovePhase.MOVE_PHASE_COPYING
              && (source == group || move.getTarget() == group)) {
            change.put(TableCorrection.decided(state, source));
          }
        });
    return change;
  }

  /** Stores a corrected table and its moves, unless a move has made progress in {@code meta}. */
  static StateChange correct(ClusterState state, TableCorrection.Result corrected) {
    StateChange change =
        new StateChange(state).requireNoWrites(StateKeys.MOVES).put(corrected.table());
    state.moves().keySet().stream()
        .filter(source -> !corrected.moves().containsKey(source))
        .forEach(source -> change.delete(StateKeys.MOVES + source));
    corrected.moves().values().forEach(change::put);
    return change;
  }
}
