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

/** Builds the changes that a recovery from quorum loss writes to the metadata group. */
final class MetaChanges {
  private MetaChanges() {}

  /**
   * Returns a change that removes the lost nodes, and cancels the operations in progress on the
   * group's old members. The group's uncommitted moves are aborted, because their records were
   * copied from or to the old members, whose data may differ from that of the recovered group.
   */
  static StateChange fence(ClusterState state, int group, Collection<Integer> lost) {
    StateChange change = new StateChange(state).requireUnchanged(StateKeys.SLOTS);
    for (NodeSpec node : state.nodes().values()) {
      if (lost.contains(node.getId()) && !ClusterSurvey.isRemoved(node)) {
        change.put(node.toBuilder().setState(NodeState.NODE_STATE_REMOVED).build());
      }
    }
    GroupSpec spec = Objects.requireNonNull(state.groupSpecs().get(group));
    // Clear the initial voters (founders) and any pending relocation of a replica.
    change.put(spec.toBuilder().clearFounders().clearReplicaMove().build());
    state
        .slotMoves()
        .forEach((source, move) -> {
          if (move.getPhase() == MovePhase.MOVE_PHASE_COPYING
              && (source == group || move.getTarget() == group)) {
            change.put(TableCorrection.abortIfUndecided(state, source));
          }
        });
    return change;
  }

  /**
   * Returns a change that stores the corrected slot table and move records, on the condition that
   * no move record has been written since {@code state}.
   */
  static StateChange correct(ClusterState state, TableCorrection.Result corrected) {
    StateChange change =
        new StateChange(state).requireNoWrites(StateKeys.SLOT_MOVES).put(corrected.table());
    state.slotMoves().keySet().stream()
        .filter(source -> !corrected.moves().containsKey(source))
        .forEach(source -> change.delete(StateKeys.SLOT_MOVES + source));
    corrected.moves().values().forEach(change::put);
    return change;
  }
}
