package dev.flotilla.kv;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.state.SweepMode;
import java.util.List;

/**
 * The initial slots and settings of a group's state machine. The leader proposes them until the
 * group has a slot assignment; only the assignment in the Raft log is authoritative.
 *
 * @param initialEpoch the epoch of the initial slot table, or 0 to propose no assignment
 * @param initialSlots the initial slot ranges, which must not overlap
 * @param sweepMode the mode to which a leader advances the group. Nodes use the newest; tests also
 *     write logs as earlier releases did
 */
public record KvOptions(
    long initialEpoch, List<SlotRange> initialSlots, KvSettings settings, SweepMode sweepMode) {
  public KvOptions {
    if (initialEpoch < 0) {
      throw new IllegalArgumentException("initialEpoch is " + initialEpoch);
    }
    initialSlots = List.copyOf(initialSlots);
  }

  public KvOptions(long initialEpoch, List<SlotRange> initialSlots, KvSettings settings) {
    this(initialEpoch, initialSlots, settings, SweepMode.IN_EVERY_ENTRY);
  }

  public KvOptions(long initialEpoch, List<SlotRange> initialSlots) {
    this(initialEpoch, initialSlots, KvSettings.DEFAULT);
  }

  /** Returns the options for a group that joins a running cluster and gets its slots by moves. */
  public static KvOptions withoutSlots(KvSettings settings) {
    return new KvOptions(1, List.of(), settings);
  }

  public static KvOptions unassigned() {
    return new KvOptions(0, List.of());
  }
}
