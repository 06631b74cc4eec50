package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.KvEngine;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Immutable changes of a large {@link WriteBatch}, in key order. Each takes two references, where
 * the batch's maps take about 150 bytes. {@link KvEngine#ABSENT} marks a deleted key.
 */
final class SortedRun {
  private final byte[][] keys;
  private final byte[][] values;

  /** Sorts the changes, whose keys must be distinct. */
  SortedRun(List<Map.Entry<byte[], byte[]>> changes) {
    changes.sort(Map.Entry.comparingByKey(Arrays::compareUnsigned));
    keys = changes.stream().map(Map.Entry::getKey).toArray(byte[][]::new);
    values = changes.stream().map(Map.Entry::getValue).toArray(byte[][]::new);
  }

  /** Returns null if the run does not change the key. */
  byte @Nullable [] get(byte[] key) {
    int index = Arrays.binarySearch(keys, key, Arrays::compareUnsigned);
    return index < 0 ? null : values[index];
  }

  /** Returns the changes in {@code [from, to)}. A null {@code to} means no bound. */
  Iterator<Map.Entry<byte[], byte[]>> range(byte[] from, byte @Nullable [] to) {
    return IntStream.range(firstIndexFrom(from), to == null ? keys.length : firstIndexFrom(to))
        .mapToObj(index -> Map.entry(keys[index], values[index]))
        .iterator();
  }

  private int firstIndexFrom(byte[] key) {
    int index = Arrays.binarySearch(keys, key, Arrays::compareUnsigned);
    return index < 0 ? -index - 1 : index;
  }

  void replay(BiConsumer<byte[], byte[]> sink) {
    for (int i = 0; i < keys.length; i++) {
      sink.accept(keys[i], values[i]);
    }
  }
}
