package dev.flotilla.client.coordinator;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The operations of a transaction whose keys one group owned when it was divided. */
final class TxnPart {
  private final List<Command> ops = new ArrayList<>();
  private final List<Integer> positions = new ArrayList<>();
  private final Set<Integer> slots = new LinkedHashSet<>();

  private TxnPart() {}

  /**
   * @param slots of each operation's key
   * @return first the part of the first operation
   */
  static List<TxnPart> divide(List<Command> ops, int[] slots, SlotTable table) {
    Map<Integer, TxnPart> parts = new LinkedHashMap<>();
    for (int i = 0; i < slots.length; i++) {
      add(parts, ops.get(i), i, slots[i], table);
    }
    return List.copyOf(parts.values());
  }

  /** Its operations by their owners in a newer table. */
  List<TxnPart> divide(SlotTable table) {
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

  /** Of its operations in the whole transaction, ascending. */
  List<Integer> positions() {
    return positions;
  }

  Set<Integer> slots() {
    return slots;
  }

  /** The slot that its steps follow. */
  int firstSlot() {
    return slots.iterator().next();
  }

  List<ByteString> keys() {
    return ops.stream().map(op -> CommandOperation.of(op).key(op)).toList();
  }

  /** Whether no single group can take it any more. */
  boolean isSplit(SlotTable table) {
    int group = table.groupOf(firstSlot());
    return slots.stream().anyMatch(slot -> table.groupOf(slot) != group);
  }

  Part.Builder message() {
    Part.Builder part = Part.newBuilder().addAllOps(ops);
    boolean isPrefix = positions.getLast() == positions.size() - 1;
    return isPrefix ? part : part.addAllPositions(positions);
  }
}
