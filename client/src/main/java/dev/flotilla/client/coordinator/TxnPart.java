package dev.flotilla.client.coordinator;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Part;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A participant's share of a transaction: the operations whose keys belonged to one group when the
 * transaction was split.
 */
final class TxnPart {
  private final List<Command> ops = new ArrayList<>();
  private final List<Integer> positions = new ArrayList<>();

  /** The slot of each operation. */
  private final List<Integer> slots = new ArrayList<>();

  private TxnPart() {}

  /**
   * Splits operations, whose keys have the given slots, by group. The first part contains the first
   * operation.
   */
  static List<TxnPart> splitByGroup(List<Command> ops, int[] slots, SlotTable table) {
    Map<Integer, TxnPart> parts = new LinkedHashMap<>();
    for (int i = 0; i < slots.length; i++) {
      add(parts, ops.get(i), i, slots[i], table);
    }
    return List.copyOf(parts.values());
  }

  /** Splits this part's operations by their groups in a newer slot table. */
  List<TxnPart> splitByGroup(SlotTable table) {
    Map<Integer, TxnPart> parts = new LinkedHashMap<>();
    List<ByteString> keys = keys();
    for (int i = 0; i < ops.size(); i++) {
      add(parts, ops.get(i), positions.get(i), Slots.of(keys.get(i)), table);
    }
    return List.copyOf(parts.values());
  }

  private static void add(
      Map<Integer, TxnPart> parts, Command op, int position, int slot, SlotTable table) {
    TxnPart part = parts.computeIfAbsent(table.groupOf(slot), unused -> new TxnPart());
    part.ops.add(op);
    part.positions.add(position);
    part.slots.add(slot);
  }

  List<Command> ops() {
    return ops;
  }

  /** Returns the indexes of this part's operations in the whole transaction, in ascending order. */
  List<Integer> positions() {
    return positions;
  }

  Set<Integer> slots() {
    return new LinkedHashSet<>(slots);
  }

  /** Returns the slot by which this part's requests are routed. */
  int firstSlot() {
    return slots.getFirst();
  }

  List<ByteString> keys() {
    return ops.stream().map(op -> CommandOperation.of(op).key(op)).toList();
  }

  /** Returns whether this part's slots belong to more than one group in the given table. */
  boolean spansGroups(SlotTable table) {
    int group = table.groupOf(firstSlot());
    return slots.stream().anyMatch(slot -> table.groupOf(slot) != group);
  }

  /** Returns this part's wire form, in which omitted positions mean 0, 1, 2 and so on. */
  Part.Builder message() {
    Part.Builder part = Part.newBuilder().addAllOps(ops);
    boolean isPrefix = positions.getLast() == positions.size() - 1;
    return isPrefix ? part : part.addAllPositions(positions);
  }
}
