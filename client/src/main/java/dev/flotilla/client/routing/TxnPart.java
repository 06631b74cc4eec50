package dev.flotilla.client.routing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.operation.CommandOperation;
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
      TxnPart part = parts.computeIfAbsent(table.groupOf(slots[i]), unused -> new TxnPart());
      part.ops.add(ops.get(i));
      part.positions.add(i);
      part.slots.add(slots[i]);
    }
    return List.copyOf(parts.values());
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
