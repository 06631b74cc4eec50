package dev.flotilla.client.ring;

import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupEpoch;
import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The group that owns each slot, at one epoch. Immutable; a newer epoch replaces the whole table.
 * The ring computes the first table only. Later tables may differ from it, so the router uses this
 * table and never the ring.
 */
public final class SlotTable {
  private final long epoch;
  private final int[] owners;
  private final SortedMap<Integer, Integer> slotCounts = new TreeMap<>();
  private final SortedMap<Integer, GroupEpoch> groupEpochs = new TreeMap<>();

  private SlotTable(long epoch, int[] owners, List<GroupEpoch> moved) {
    if (epoch < 1) {
      throw new IllegalArgumentException("epoch must be 1 or more: " + epoch);
    }
    this.epoch = epoch;
    this.owners = owners;
    int[] sorted = owners.clone();
    Arrays.sort(sorted);
    int from = 0;
    for (int i = 1; i <= sorted.length; i++) {
      if (i == sorted.length || sorted[i] != sorted[from]) {
        slotCounts.put(sorted[from], i - from);
        from = i;
      }
    }
    moved.forEach(group -> groupEpochs.put(group.getGroup(), group));
  }

  /**
   * @param owners the group id of each slot, from slot 0 on
   */
  public static SlotTable ofOwners(List<Integer> owners, long epoch) {
    return of(owners, epoch, List.of());
  }

  /**
   * @throws IllegalArgumentException when the table does not cover all slots
   */
  public static SlotTable of(ClusterLayout layout) {
    return of(layout.getSlotOwnersList(), layout.getEpoch(), layout.getGroupEpochsList());
  }

  private static SlotTable of(List<Integer> owners, long epoch, List<GroupEpoch> moved) {
    if (owners.size() != Slots.COUNT) {
      throw new IllegalArgumentException("a table of " + owners.size() + " slots");
    }
    return new SlotTable(epoch, owners.stream().mapToInt(Integer::intValue).toArray(), moved);
  }

  /** A layout with only the fields of the table. */
  public ClusterLayout toProto() {
    return ClusterLayout.newBuilder()
        .setEpoch(epoch)
        .addAllSlotOwners(owners())
        .addAllGroupEpochs(groupEpochs.values())
        .build();
  }

  /** The groups that own slots, ascending. */
  public List<Integer> groups() {
    return List.copyOf(slotCounts.keySet());
  }

  /** The groups that have taken part in a move, removed ones too, by id. */
  public SortedMap<Integer, GroupEpoch> groupEpochs() {
    return Collections.unmodifiableSortedMap(groupEpochs);
  }

  /** The epoch of the group's last move; 1 when it has taken part in none. */
  public long epochOf(int group) {
    GroupEpoch moved = groupEpochs.get(group);
    return moved == null ? 1 : moved.getEpoch();
  }

  /** The group's log index at which it last froze slots that then left it; 0 = none left it. */
  public long frozenIndex(int group) {
    GroupEpoch moved = groupEpochs.get(group);
    return moved == null ? 0 : moved.getFrozenIndex();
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
    return slotCounts.getOrDefault(group, 0);
  }
}
