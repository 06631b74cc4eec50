package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the keys that a live Redis migration covers, on both its source and its target. A null
 * database means all databases. The slots are one Redis Cluster master's, or null for all.
 */
public record RedisScope(@Nullable Integer database, String prefix, @Nullable BitSet slots) {
  static final int SLOTS = 16_384;

  /** Returns the slots of the node that sent the given CLUSTER NODES reply. */
  public static BitSet ownSlots(String nodes) {
    return slots(ownSlotFields(nodes));
  }

  /** Parses the slot numbers and ranges among the fields of a CLUSTER NODES line. */
  static BitSet slots(Stream<String> fields) {
    BitSet slots = new BitSet(SLOTS);
    fields
        .filter(field -> field.matches("\\d{1,5}(-\\d{1,5})?"))
        .map(range -> range.split("-", -1))
        .forEach(ends ->
            slots.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1));
    return slots;
  }

  /**
   * Returns whether the node that sent a CLUSTER NODES reply owns exactly the given slots, and is
   * not importing or migrating any.
   */
  static boolean hasStableSlots(String nodes, BitSet slots) {
    return ownSlots(nodes).equals(slots)
        && ownSlotFields(nodes).noneMatch(field -> field.startsWith("["));
  }

  private static Stream<String> ownSlotFields(String nodes) {
    return nodes
        .lines()
        .map(line -> List.of(line.split(" ", -1)))
        .filter(fields -> fields.size() > 8 && fields.get(2).contains("myself"))
        .flatMap(fields -> fields.stream().skip(8));
  }

  /** Returns whether the scope has neither a database filter nor a prefix filter. */
  boolean isUnfiltered() {
    return database == null && prefix.isEmpty();
  }

  boolean includes(int number) {
    return database == null || database == number;
  }

  boolean includes(int number, ByteString key) {
    return includes(number) && includesName(key);
  }

  boolean includesName(ByteString key) {
    return (prefix.isEmpty() || key.startsWith(ByteString.copyFromUtf8(prefix)))
        && (slots == null || slots.get(Slots.of(key)));
  }

  List<Integer> databasesBelow(int count) {
    return IntStream.range(0, count).filter(this::includes).boxed().toList();
  }

  /** Returns the MATCH pattern for SCAN. */
  String pattern() {
    return prefix.replaceAll("[*?\\[\\]\\\\]", "\\\\$0") + "*";
  }
}
