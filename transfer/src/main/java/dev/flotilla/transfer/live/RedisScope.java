package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.slot.Slots;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a copy concerns, on both sides.
 *
 * @param database null = all
 * @param slots those of one master of a Redis Cluster; null = all
 */
public record RedisScope(@Nullable Integer database, String prefix, @Nullable BitSet slots) {
  static final int SLOTS = 16_384;

  /** The slots of the node that has answered CLUSTER NODES with this text. */
  public static BitSet ownSlots(String nodes) {
    return slots(ownWords(nodes));
  }

  /** The slots that these words of a node's line name. */
  static BitSet slots(Stream<String> words) {
    BitSet slots = new BitSet(SLOTS);
    words
        .filter(word -> word.matches("\\d{1,5}(-\\d{1,5})?"))
        .map(range -> range.split("-", -1))
        .forEach(ends ->
            slots.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1));
    return slots;
  }

  /** Whether that node has just these slots, and none is on its way to it or from it. */
  static boolean keeps(String nodes, BitSet slots) {
    return ownSlots(nodes).equals(slots) && ownWords(nodes).noneMatch(word -> word.startsWith("["));
  }

  private static Stream<String> ownWords(String nodes) {
    return nodes
        .lines()
        .map(line -> List.of(line.split(" ", -1)))
        .filter(words -> words.size() > 8 && words.get(2).contains("myself"))
        .flatMap(words -> words.stream().skip(8));
  }

  /** Whether all keys of the source belong to the copy. */
  boolean isWhole() {
    return database == null && prefix.isEmpty();
  }

  boolean has(int number) {
    return database == null || database == number;
  }

  boolean has(int number, ByteString key) {
    return has(number) && hasName(key);
  }

  boolean hasName(ByteString key) {
    return (prefix.isEmpty() || key.startsWith(ByteString.copyFromUtf8(prefix)))
        && (slots == null || slots.get(Slots.of(key)));
  }

  List<Integer> databasesBelow(int count) {
    return IntStream.range(0, count).filter(this::has).boxed().toList();
  }

  /** For SCAN. */
  String pattern() {
    return prefix.replaceAll("[*?\\[\\]\\\\]", "\\\\$0") + "*";
  }
}
