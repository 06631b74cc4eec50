package dev.flotilla.redis.tree;

import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.TreeSchema.Order;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Splits an oversized page of a Redis collection's B+tree into several pages. */
final class PageSplit {
  /**
   * The minimum number of children for splitting an inner page. With fewer, halves with a single
   * child could make the tree's height grow without bound.
   */
  private static final int MIN_CHILDREN = 4;

  /**
   * Where the insertion happened. A tree that grows at one end is split at that end, so that its
   * other pages stay full.
   */
  enum Growth {
    FRONT,
    MIDDLE,
    BACK
  }

  /** One of the resulting pages, with the separator key between it and the previous one. */
  static final class Piece {
    final byte[] separator;
    final Page page;

    /** The indexes that this piece's entries had in the original page, in ascending order. */
    private final int[] entries;

    private Piece(byte[] separator, Page page, int[] entries) {
      this.separator = separator;
      this.page = page;
      this.entries = entries;
    }

    /** Returns this piece's size, without the entry that had this index in the original page. */
    int bytesWithout(int entry) {
      int index = Arrays.binarySearch(entries, entry);
      return page.length() - (index < 0 ? 0 : page.entryBytes(index));
    }
  }

  private final Page page;
  private final Order order;
  private final PageSizes sizes;
  private final boolean byHash;
  private final long[] hashes;

  /** The indexes of the page's entries, sorted in the tree's order. */
  private final int[] sorted;

  /** The prefix sums of the sizes of the sorted entries, ending with the total. */
  private final int[] offsets;

  private final List<Piece> pieces = new ArrayList<>();

  private PageSplit(PageStore store, Order order, Page page) {
    this.page = page;
    this.order = order;
    this.sizes = store.sizes;
    byHash = order == Order.HASH && page.isLeaf();
    long[] keyHashes = new long[byHash ? page.count() : 0];
    Arrays.setAll(keyHashes, i -> store.hash(page.data(), page.keyStart(i), page.keyEnd(i)));
    hashes = keyHashes;
    IntStream entries = IntStream.range(0, page.count());
    sorted =
        byHash
            ? entries
                .boxed()
                .sorted(Comparator.comparingLong(i -> keyHashes[i]))
                .mapToInt(i -> i)
                .toArray()
            : entries.toArray();
    offsets = new int[sorted.length + 1];
    for (int i = 0; i < sorted.length; i++) {
      int extra = page.isReference(sorted[i]) ? referenceWeight(store.type, sizes) : 0;
      offsets[i + 1] = offsets[i] + page.entryBytes(sorted[i]) + extra;
    }
  }

  static boolean needsSplit(Page page, KeyType type, PageSizes sizes) {
    int bytes = page.length() + page.references() * referenceWeight(type, sizes);
    return needsSplit(page, page.count(), bytes, sizes);
  }

  /**
   * Returns what a reference weighs beyond its own size. A large element gets a leaf to itself,
   * because scans return whole leaves. The chunks of a string share theirs.
   */
  private static int referenceWeight(KeyType type, PageSizes sizes) {
    return type.isString() ? 0 : sizes.pageBytes();
  }

  private static boolean needsSplit(Page page, int entries, int bytes, PageSizes sizes) {
    return bytes > sizes.pageBytes() && entries >= (page.isLeaf() ? 2 : MIN_CHILDREN);
  }

  /**
   * Splits a page. Each resulting piece fits the page size, unless it is a single large element or
   * all its elements have the same hash.
   */
  static List<Piece> of(PageStore store, Order order, Page page, Growth growth) {
    PageSplit split = new PageSplit(store, order, page);
    int count = page.count();
    if (order == Order.HASH
        || growth == Growth.MIDDLE
        || !needsSplit(page, store.type, store.sizes)) {
      split.halve(0, count);
    } else {
      int splitAt = growth == Growth.FRONT ? 1 : count - 1;
      split.halve(0, splitAt);
      split.halve(splitAt, count);
    }
    return split.pieces;
  }

  private void halve(int from, int to) {
    int splitAt =
        needsSplit(page, to - from, offsets[to] - offsets[from], sizes)
            ? bestSplitPoint(from, to)
            : -1;
    if (splitAt >= 0) {
      halve(from, splitAt);
      halve(splitAt, to);
      return;
    }
    // Keep the entries in their original order, so that the page's diff has only removals.
    int[] entries = Arrays.copyOfRange(sorted, from, to);
    Arrays.sort(entries);
    Page piece = new Page(page.height);
    for (int entry : entries) {
      piece.append(page, entry);
    }
    pieces.add(new Piece(from == 0 ? PageBytes.EMPTY : separator(from), piece, entries));
  }

  /** Returns the split point that divides the bytes most evenly, or -1 if there is none. */
  private int bestSplitPoint(int from, int to) {
    int minEntries = page.isLeaf() ? 1 : MIN_CHILDREN / 2;
    int best = -1;
    int bestDifference = Integer.MAX_VALUE;
    for (int splitAt = from + minEntries; splitAt <= to - minEntries; splitAt++) {
      int difference = Math.abs(2 * offsets[splitAt] - offsets[from] - offsets[to]);
      if (difference < bestDifference
          && !(byHash && hashes[sorted[splitAt - 1]] == hashes[sorted[splitAt]])) {
        best = splitAt;
        bestDifference = difference;
      }
    }
    return best;
  }

  private byte[] separator(int splitAt) {
    int left = sorted[splitAt - 1];
    int right = sorted[splitAt];
    if (byHash) {
      // The hashes between the two elements go to the smaller element's page, so that few lookups
      // have to read a large element.
      boolean leftIsLarger = page.entryBytes(left) > page.entryBytes(right);
      return PageBytes.ofFixed(
          PageStore.HASH_BYTES, leftIsLarger ? hashes[left] + 1 : hashes[right]);
    }
    byte[] key = page.keyBytes(right);
    if (order == Order.POSITION || !page.isLeaf()) {
      return key;
    }
    // Use the shortest prefix that distinguishes the keys, up to the maximum length of a separator.
    int common = Arrays.mismatch(page.keyBytes(left), key);
    return Arrays.copyOf(key, Math.min(common + 1, sizes.separatorBytes()));
  }
}
