package dev.flotilla.kv;

import dev.flotilla.slot.SlotRange;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Initial slots and settings of a group. The first leader proposes them ({@link
 * KvStateMachine#wake()}) until the group has an assignment; only the assignment in the log is
 * valid.
 *
 * @param genesisEpoch epoch of the first slot table; 0 = the group proposes none
 * @param genesisSlots must not overlap
 * @param level the cluster's feature level, as far as this node knows it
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

  /** For a group that joins a running cluster, and gets its slots by moves. */
  public static KvOptions withoutSlots(KvSettings settings) {
    return new KvOptions(1, List.of(), settings);
  }

  public static KvOptions unassigned() {
    return new KvOptions(0, List.of());
  }
}
