package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandContext;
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
record RedisScope(@Nullable Integer database, String prefix, @Nullable BitSet slots) {
  static final int SLOTS = 16_384;
  private static final int CRC_POLYNOMIAL = 0x1021;

  /** The slots of the node that has answered CLUSTER NODES with this text. */
  static BitSet ownSlots(String nodes) {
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

  /** The slot of Redis Cluster: a CRC16 of the key, or of its hash tag. */
  static int slot(ByteString key) {
    int open = indexOf(key, '{', 0);
    int close = indexOf(key, '}', open + 1);
    ByteString hashed = open >= 0 && close > open + 1 ? key.substring(open + 1, close) : key;
    int crc = 0;
    for (int i = 0; i < hashed.size(); i++) {
      crc ^= (hashed.byteAt(i) & 0xFF) << 8;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        crc = (crc & 0x8000) == 0 ? crc << 1 : (crc << 1) ^ CRC_POLYNOMIAL;
      }
    }
    return crc & (SLOTS - 1);
  }

  private static int indexOf(ByteString key, char wanted, int from) {
    return IntStream.range(from, key.size())
        .filter(i -> key.byteAt(i) == wanted)
        .findFirst()
        .orElse(-1);
  }

  /** Whether all keys of the source belong to the copy. */
  boolean isWhole() {
    return database == null && prefix.isEmpty();
  }

  boolean has(int number) {
    return database == null || database == number;
  }

  /** Whether the key belongs to the copy, and the target has such a database. */
  boolean has(int number, ByteString key) {
    return has(number)
        && number < CommandContext.DATABASES
        && key.startsWith(ByteString.copyFromUtf8(prefix))
        && (slots == null || slots.get(slot(key)));
  }

  List<Integer> databasesBelow(int count) {
    return IntStream.range(0, count).filter(this::has).boxed().toList();
  }

  /** For SCAN. */
  String pattern() {
    return prefix.replaceAll("[*?\\[\\]\\\\]", "\\\\$0") + "*";
  }
}
