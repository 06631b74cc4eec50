package dev.flotilla.backup.recover;

import dev.flotilla.proto.kv.v1.MoveSide;
import dev.flotilla.proto.kv.v1.MoveSide.Phase;
import dev.flotilla.proto.kv.v1.SlotReport;
import java.util.BitSet;

/**
 * A group's report of its slots and moves, for a recovery from quorum loss. The bit sets must not
 * be modified.
 *
 * @param hasLeader whether the group has a leader. If not, the report comes from a replay of a
 *     surviving log, and may be stale
 * @param arriving the slots of an incoming move
 */
record ReportedSlots(
    int group, boolean hasLeader, SlotReport report, BitSet owned, BitSet frozen, BitSet arriving) {

  static ReportedSlots of(int group, boolean hasLeader, SlotReport report) {
    MoveSide outgoing = report.getOutgoing();
    return new ReportedSlots(
        group,
        hasLeader,
        report,
        BitSet.valueOf(report.getOwned().toByteArray()),
        outgoing.getPhase() == Phase.PHASE_FROZEN ? slotsOf(outgoing) : new BitSet(),
        slotsOf(report.getIncoming()));
  }

  private static BitSet slotsOf(MoveSide side) {
    BitSet slots = new BitSet();
    side.getSlotsList().forEach(slots::set);
    return slots;
  }

  /** Returns whether the move is unfinished, so that the group is waiting for its next step. */
  static boolean isOpen(MoveSide side) {
    return side.getSlotsCount() > 0;
  }

  MoveSide outgoingMove() {
    return report.getOutgoing();
  }

  MoveSide incomingMove() {
    return report.getIncoming();
  }
}
