package dev.flotilla.client.ring;

import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The group that owns each slot, at one epoch. Immutable; a newer epoch replaces the whole table.
 * The ring computes the first table only. Later tables may differ from it, so the router uses this
 * table and never the ring.
 */
public final class SlotTable {
  private final long epoch;
  private final int[] owners;

  private SlotTable(long epoch, int[] owners) {
    if (epoch < 1) {
      throw new IllegalArgumentException("epoch must be 1 or more: " + epoch);
    }
    this.epoch = epoch;
    this.owners = owners;
  }

  /**
   * @param owners the group id of each slot, from slot 0 on
   */
  public static SlotTable ofOwners(List<Integer> owners, long epoch) {
    if (owners.size() != Slots.COUNT) {
      throw new IllegalArgumentException("a table of " + owners.size() + " slots");
    }
    return new SlotTable(epoch, owners.stream().mapToInt(Integer::intValue).toArray());
  }

  public List<Integer> owners() {
    return Arrays.stream(owners).boxed().toList();
  }

  /** Grows with every change of the table; 1 or more. */
  public long epoch() {
    return epoch;
  }

  public int groupOf(int slot) {
    return owners[slot];
  }

  /** The slots of a group as the fewest half-open ranges, ascending. */
  public List<SlotRange> ranges(int group) {
    List<SlotRange> ranges = new ArrayList<>();
    int from = -1;
    for (int slot = 0; slot <= owners.length; slot++) {
      boolean owned = slot < owners.length && owners[slot] == group;
      if (owned && from < 0) {
        from = slot;
      } else if (!owned && from >= 0) {
        ranges.add(new SlotRange(from, slot));
        from = -1;
      }
    }
    return ranges;
  }

  public int slotCount(int group) {
    int count = 0;
    for (int owner : owners) {
      if (owner == group) {
        count++;
      }
    }
    return count;
  }
}
