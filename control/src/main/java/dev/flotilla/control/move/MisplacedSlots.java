package dev.flotilla.control.move;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The slots that still have to be migrated, because the consistent-hash ring assigns them to a
 * group other than their owner. Slots that are already being migrated are excluded.
 */
final class MisplacedSlots {
  private final ClusterState state;

  /** The slots by source group, and then by target group. */
  private final SortedMap<Integer, SortedMap<Integer, List<Integer>>> slots = new TreeMap<>();

  MisplacedSlots(ClusterState state, SlotTable desired) {
    this.state = state;
    BitSet moving = new BitSet();
    for (Move move : state.slotMoves().values()) {
      move.getSlotsList().forEach(moving::set);
    }
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      int owner = state.slots().groupOf(slot);
      if (owner != desired.groupOf(slot) && !moving.get(slot)) {
        slots
            .computeIfAbsent(owner, _ -> new TreeMap<>())
            .computeIfAbsent(desired.groupOf(slot), _ -> new ArrayList<>())
            .add(slot);
      }
    }
  }

  /**
   * Returns the groups that own misplaced slots, starting with those that are being removed, and
   * then with those that own the most. A source that is left to the end would be slow, because it
   * cannot copy while it deletes.
   */
  List<Integer> sources() {
    return slots.keySet().stream()
        .sorted(
            Comparator.<Integer, Boolean>comparing(id -> !isDraining(id))
                .thenComparing(id -> -count(id)))
        .toList();
  }

  private int count(int source) {
    return outgoingSlots(source).values().stream().mapToInt(List::size).sum();
  }

  private boolean isDraining(int group) {
    GroupSpec spec = state.groupSpecs().get(group);
    return spec != null && spec.getState() == GroupState.GROUP_STATE_DRAINING;
  }

  /** Returns the slots that should leave a group, keyed by target group and in ascending order. */
  SortedMap<Integer, List<Integer>> outgoingSlots(int source) {
    return slots.getOrDefault(source, new TreeMap<>());
  }
}
