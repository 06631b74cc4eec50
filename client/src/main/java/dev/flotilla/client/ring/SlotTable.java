package dev.flotilla.client.ring;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupEpoch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The mapping from slots to groups at one epoch (the table's version). Immutable; a newer epoch
 * replaces the whole table. A consistent-hash ring computes only the first table. Later tables may
 * differ from the ring, so requests are always routed by this table.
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

  /** Creates a table without a history of migrations, from the group id of each slot. */
  public static SlotTable ofOwners(List<Integer> owners, long epoch) {
    return of(owners, epoch, List.of());
  }

  /** Throws {@code IllegalArgumentException} when the table does not cover all slots. */
  public static SlotTable of(ClusterLayout layout) {
    return of(layout.getSlotOwnersList(), layout.getEpoch(), layout.getGroupEpochsList());
  }

  private static SlotTable of(List<Integer> owners, long epoch, List<GroupEpoch> moved) {
    if (owners.size() != Slots.COUNT) {
      throw new IllegalArgumentException("a table of " + owners.size() + " slots");
    }
    return new SlotTable(epoch, owners.stream().mapToInt(Integer::intValue).toArray(), moved);
  }

  /** Encodes the table as a {@link ClusterLayout} whose other fields are unset. */
  public ClusterLayout toProto() {
    return ClusterLayout.newBuilder()
        .setEpoch(epoch)
        .addAllSlotOwners(owners())
        .addAllGroupEpochs(groupEpochs.values())
        .build();
  }

  /** Returns the groups that own slots, in ascending order. */
  public List<Integer> groups() {
    return List.copyOf(slotCounts.keySet());
  }

  public int groupCount() {
    return slotCounts.size();
  }

  /** Returns the groups that have taken part in a migration, including removed ones, by id. */
  public SortedMap<Integer, GroupEpoch> groupEpochs() {
    return Collections.unmodifiableSortedMap(groupEpochs);
  }

  /** Returns the epoch of the group's last slot migration, or 1 if there was none. */
  public long epochOf(int group) {
    GroupEpoch moved = groupEpochs.get(group);
    return moved == null ? 1 : moved.getEpoch();
  }

  /** Returns the log index at which the group last froze slots that then left it, or 0. */
  public long frozenIndex(int group) {
    GroupEpoch moved = groupEpochs.get(group);
    return moved == null ? 0 : moved.getFrozenIndex();
  }

  public List<Integer> owners() {
    return Arrays.stream(owners).boxed().toList();
  }

  /** Returns the table's version, which is at least 1 and grows with every change. */
  public long epoch() {
    return epoch;
  }

  public int groupOf(int slot) {
    return owners[slot];
  }

  /** Returns the slots of a group as the fewest half-open ranges, in ascending order. */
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
