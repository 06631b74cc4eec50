package dev.flotilla.control.move;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The slots that the ring places in another group, apart from those that are in a move. */
final class Misplaced {
  private final ClusterState state;

  /** By source, then by target. */
  private final SortedMap<Integer, SortedMap<Integer, List<Integer>>> slots = new TreeMap<>();

  Misplaced(ClusterState state, SlotTable wanted) {
    this.state = state;
    BitSet moving = new BitSet();
    for (Move move : state.moves().values()) {
      move.getSlotsList().forEach(moving::set);
    }
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      int owner = state.slots().groupOf(slot);
      if (owner != wanted.groupOf(slot) && !moving.get(slot)) {
        slots
            .computeIfAbsent(owner, _ -> new TreeMap<>())
            .computeIfAbsent(wanted.groupOf(slot), _ -> new ArrayList<>())
            .add(slot);
      }
    }
  }

  /** Groups that are being removed come first. */
  List<Integer> sources() {
    return slots.keySet().stream().sorted(Comparator.comparing(id -> !isDraining(id))).toList();
  }

  private boolean isDraining(int group) {
    GroupSpec spec = state.specs().get(group);
    return spec != null && spec.getState() == GroupState.GROUP_STATE_DRAINING;
  }

  /** The slots that should leave a group, ascending, by target. */
  SortedMap<Integer, List<Integer>> leaving(int source) {
    return slots.getOrDefault(source, new TreeMap<>());
  }
}
