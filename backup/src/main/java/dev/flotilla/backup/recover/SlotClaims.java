package dev.flotilla.backup.recover;

import dev.flotilla.proto.kv.v1.MoveSide;
import dev.flotilla.proto.kv.v1.MoveSide.Phase;
import dev.flotilla.proto.kv.v1.SlotReport;
import java.util.BitSet;

/**
 * What one group of the kind {@code kv} says about its slots. Nobody changes the sets.
 *
 * @param serves whether the group has a leader. Otherwise the report is of a copy that may lag
 */
record SlotClaims(
    int group, boolean serves, SlotReport report, BitSet owned, BitSet frozen, BitSet arriving) {

  static SlotClaims of(int group, boolean serves, SlotReport report) {
    MoveSide outgoing = report.getOutgoing();
    return new SlotClaims(
        group,
        serves,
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

  /** Whether the group waits for a step of this move. */
  static boolean isOpen(MoveSide side) {
    return side.getSlotsCount() > 0;
  }

  MoveSide outgoing() {
    return report.getOutgoing();
  }

  MoveSide incoming() {
    return report.getIncoming();
  }
}
