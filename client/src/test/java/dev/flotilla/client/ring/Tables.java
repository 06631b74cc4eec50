package dev.flotilla.client.ring;

import dev.flotilla.common.slot.Slots;
import java.util.stream.IntStream;

/** Slot tables for tests. */
public final class Tables {
  private Tables() {}

  /** Returns a table that assigns the slots to the groups round-robin. */
  public static SlotTable of(long epoch, int... groups) {
    return SlotTable.ofOwners(
        IntStream.range(0, Slots.COUNT).mapToObj(slot -> groups[slot % groups.length]).toList(),
        epoch);
  }
}
