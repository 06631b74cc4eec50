package dev.flotilla.kv;

import dev.flotilla.slot.SlotRange;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * The initial slots and settings of a group's state machine. The leader proposes them ({@link
 * KvStateMachine#wake()}) until the group has a slot assignment; only the assignment in the Raft
 * log is authoritative.
 *
 * @param genesisEpoch the epoch (version) of the initial slot table, or 0 to propose no assignment
 * @param genesisSlots the initial slot ranges, which must not overlap
 * @param level supplies the feature level (the cluster-wide version that enables new formats), as
 *     far as this node knows it
 */
public record KvOptions(
    long genesisEpoch, List<SlotRange> genesisSlots, KvSettings settings, IntSupplier level) {
  public KvOptions {
    if (genesisEpoch < 0) {
      throw new IllegalArgumentException("genesisEpoch is " + genesisEpoch);
    }
    genesisSlots = List.copyOf(genesisSlots);
  }

  public KvOptions(long genesisEpoch, List<SlotRange> genesisSlots, KvSettings settings) {
    this(genesisEpoch, genesisSlots, settings, () -> 0);
  }

  public KvOptions(long genesisEpoch, List<SlotRange> genesisSlots) {
    this(genesisEpoch, genesisSlots, KvSettings.DEFAULT);
  }

  /**
   * Returns the options for a group that joins a running cluster and receives its slots by
   * migration.
   */
  public static KvOptions withoutSlots(KvSettings settings) {
    return new KvOptions(1, List.of(), settings);
  }

  public static KvOptions unassigned() {
    return new KvOptions(0, List.of());
  }
}
