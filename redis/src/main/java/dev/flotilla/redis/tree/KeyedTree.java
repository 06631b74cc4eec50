package dev.flotilla.redis.tree;

import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One of the trees of a stream's groups, as a sorted map with ranks. */
final class KeyedTree<T> {
  /** Of the number of a group or a consumer, with which most keys begin. */
  static final int NUMBER_BYTES = 5;

  private final Tree tree;
  private final PageEntryReader<T> entries;

  KeyedTree(Tree tree, PageEntryReader<T> entries) {
    this.tree = tree;
    this.entries = entries;
  }

  /** These numbers, followed by other bytes. */
  static byte[] key(byte[] rest, long... numbers) {
    int start = numbers.length * NUMBER_BYTES;
    byte[] key = new byte[start + rest.length];
    for (int i = 0; i < numbers.length; i++) {
      PageBytes.putFixed(key, i * NUMBER_BYTES, NUMBER_BYTES, numbers[i]);
    }
    System.arraycopy(rest, 0, key, start, rest.length);
    return key;
  }

  static byte[] key(long... numbers) {
    return key(PageBytes.NONE, numbers);
  }

  long size() {
    return tree.size();
  }

  @Nullable T get(byte[] key) {
    return tree.find(key).read(entries);
  }

  /** Returns what the key had before. */
  @Nullable T put(byte[] key, byte[] value) {
    TreePath path = tree.find(key);
    T old = path.read(entries);
    tree.put(path, key, UnsafeByteOperations.unsafeWrap(value));
    return old;
  }

  /** Returns what the key had. */
  @Nullable T remove(byte[] key) {
    TreePath path = tree.find(key);
    T old = path.read(entries);
    tree.remove(path);
    return old;
  }

  long countBelow(byte[] key, boolean orEqual) {
    TreePath path = tree.find(key);
    return path.rank() + (orEqual && path.found ? 1 : 0);
  }

  /** The rank of the first key that begins with these numbers, or with higher ones. */
  long startOf(long... numbers) {
    return countBelow(key(numbers), false);
  }

  /** At most {@code count} of the elements between two ranks. */
  List<T> range(long from, long to, long count) {
    // After a missing page the ranks are estimates.
    return tree.store.incomplete()
        ? List.of()
        : new TreeReader<>(tree, entries)
            .range(from, from + Math.min(count, to - from), PagePrefetch.RANGE);
  }

  /** Removes up to so many of the keys that begin with this number, and returns how many. */
  long removeFirst(long number, long count) {
    long from = startOf(number);
    long removed = Math.min(count, startOf(number + 1) - from);
    if (!tree.store.incomplete()) {
      tree.removeRange(from, from + removed);
    }
    return removed;
  }
}
