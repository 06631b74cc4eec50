package dev.flotilla.redis.tree;

import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;

/** Reads many elements of a tree, within the job's limits. */
final class TreeReader<T> {
  /** A step of a scan ends after this much, whatever count it was asked for. */
  static final long SLICE_BYTES = 1 << 20;

  private final Tree tree;
  private final PageEntryReader<T> reader;

  TreeReader(Tree tree, PageEntryReader<T> reader) {
    this.tree = tree;
    this.reader = reader;
  }

  List<T> range(long from, long to, PagePrefetch ahead) {
    long end = Math.min(to, tree.size());
    if (from >= end) {
      return List.of();
    }
    long bytes =
        tree.bytes() > JobLimits.ORDINARY_ELEMENT_BYTES || tree.store.limits.isLarge()
            ? bytesWithin(tree.top(), from, end)
            : 0;
    if (tree.store.incomplete()
        && (end - from > JobLimits.ORDINARY_ELEMENTS || bytes > JobLimits.ORDINARY_ELEMENT_BYTES)) {
      // The ranks may be estimates.
      return List.of();
    }
    tree.store.limits.requireElements(end - from, bytes);
    List<T> items = new ArrayList<>((int) (end - from));
    new TreeWalk(tree, from, end, (_, leaf, index) -> items.add(reader.read(leaf, index)))
        .all(ahead);
    return items;
  }

  /** Like a range, but it may end early to stay near {@link #SLICE_BYTES}. */
  List<T> piece(long from, long to) {
    List<T> items = new ArrayList<>();
    new TreeWalk(tree, from, to, (_, leaf, index) -> items.add(reader.read(leaf, index)))
        .upTo(SLICE_BYTES);
    return items;
  }

  List<T> at(long[] ranks) {
    List<T> items = new ArrayList<>(ranks.length);
    long bytes = 0;
    for (long rank : ranks) {
      TreePath path = tree.at(rank, PagePrefetch.NONE);
      if (path.found) {
        bytes += path.leaf().entryBytes(path.index());
        tree.store.limits.requireElements(ranks.length, bytes);
        items.add(reader.read(path.leaf(), path.index()));
      }
    }
    return items;
  }

  /**
   * In a tree by hash: the elements from the cursor on, in whole leaves. Each element that is there
   * from the first step to the last is returned once.
   *
   * @param cursor unsigned
   * @param count how many elements are wanted, at least 1
   */
  Slice<T> scan(long cursor, long count) {
    PageStore store = tree.store;
    if (store.root.seed == 0) {
      return new Slice<>(0, range(0, Long.MAX_VALUE, PagePrefetch.NONE));
    }
    List<T> items = new ArrayList<>();
    if (cursor >>> PageStore.HASH_BITS != 0) {
      return new Slice<>(0, items);
    }
    long from = tree.leafOfHash(cursor).rank();
    long[] last = {from};
    TreeWalk.EntryVisitor wholeLeaves =
        (rank, leaf, index) -> {
          if (index == 0) {
            last[0] = rank;
            for (int i = 0; i < leaf.count(); i++) {
              // The first leaf begins before the cursor if it has inherited a neighbour's hashes.
              if (rank > from
                  || store.hash(leaf.data(), leaf.keyStart(i), leaf.keyEnd(i)) >= cursor) {
                items.add(reader.read(leaf, i));
              }
            }
          }
          return true;
        };
    new TreeWalk(tree, from, from + Math.min(count, tree.size()), wholeLeaves).upTo(SLICE_BYTES);
    return new Slice<>(
        store.incomplete() ? 0 : tree.at(last[0], PagePrefetch.NONE).nextHash(), items);
  }

  /** The bytes of the leaves that lie wholly in the range. It reads no leaf. */
  private long bytesWithin(Page page, long from, long to) {
    long bytes = 0;
    long start = 0;
    for (int index = 0; !page.isLeaf() && index < page.count() && start < to; index++) {
      long end = start + page.childElements(index);
      if (start >= from && end <= to) {
        bytes += page.childBytes(index);
      } else if (end > from && page.height > 1) {
        Page child = tree.child(page, index);
        bytes += child == null ? 0 : bytesWithin(child, from - start, to - start);
      }
      start = end;
    }
    return bytes;
  }
}
