package dev.flotilla.redis.tree;

import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A view of a counted B+tree as a sorted map with access by rank, used for the state of a stream's
 * consumer groups. Most keys begin with the numbers that identify a group and a consumer.
 */
final class KeyedTree<T> {
  /** The encoded size of a group or consumer number. */
  static final int NUMBER_BYTES = 5;

  private final Tree tree;

  private final PageEntryReader<T> entries;

  KeyedTree(Tree tree, PageEntryReader<T> entries) {
    this.tree = tree;
    this.entries = entries;
  }

  /** Returns a key that consists of the numbers followed by {@code suffix}. */
  static byte[] key(byte[] suffix, long... numbers) {
    int start = numbers.length * NUMBER_BYTES;
    byte[] key = new byte[start + suffix.length];
    for (int i = 0; i < numbers.length; i++) {
      PageBytes.putFixed(key, i * NUMBER_BYTES, NUMBER_BYTES, numbers[i]);
    }
    System.arraycopy(suffix, 0, key, start, suffix.length);
    return key;
  }

  static byte[] key(long... numbers) {
    return key(PageBytes.EMPTY, numbers);
  }

  long size() {
    return tree.size();
  }

  @Nullable T get(byte[] key) {
    return tree.find(key).read(entries);
  }

  /** Stores a value, and returns the previous element, or null if there was none. */
  @Nullable T put(byte[] key, byte[] value) {
    TreePath path = tree.find(key);
    T old = path.read(entries);
    tree.put(path, key, UnsafeByteOperations.unsafeWrap(value));
    return old;
  }

  /** Removes a key, and returns its element, or null if there was none. */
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

  /** Returns the rank of the first key that begins with these numbers or with greater ones. */
  long firstRankOf(long... numbers) {
    return countBelow(key(numbers), /* orEqual= */ false);
  }

  /** Returns at most {@code count} of the elements between two ranks. */
  List<T> range(long from, long to, long count) {
    // If a page was missing, the ranks are only estimates, and the command is rerun.
    return tree.store.hasMissingPages()
        ? List.of()
        : new TreeReader<>(tree, entries)
            .range(from, from + Math.min(count, to - from), PagePrefetch.RANGE);
  }

  /** Removes up to {@code count} keys that begin with this number, and returns how many. */
  long removeFirst(long number, long count) {
    long from = firstRankOf(number);
    long removed = Math.min(count, firstRankOf(number + 1) - from);
    if (!tree.store.hasMissingPages()) {
      tree.removeRange(from, from + removed);
    }
    return removed;
  }
}
