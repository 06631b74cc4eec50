package dev.flotilla.redis.tree;

import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Reads elements from a counted B+tree by rank or by cursor, within the {@link JobLimits}. */
final class TreeReader<T> {
  /** The size after which a scan step ends, regardless of the requested count. */
  static final long SLICE_BYTES = 1 << 20;

  private final Tree tree;
  private final PageEntryReader<T> reader;

  TreeReader(Tree tree, PageEntryReader<T> reader) {
    this.tree = tree;
    this.reader = reader;
  }

  /** Returns the elements with ranks in {@code [from, to)}. */
  List<T> range(long from, long to, PagePrefetch prefetch) {
    List<T> items = new ArrayList<>();
    forEach(from, to, prefetch, items::add);
    return items;
  }

  /** Passes the elements of {@link #range} to an action, which must not use the tree. */
  void forEach(long from, long to, PagePrefetch prefetch, Consumer<T> action) {
    long end = Math.min(to, tree.size());
    if (from >= end) {
      return;
    }
    long bytes =
        (tree.bytes() > JobLimits.ORDINARY_ELEMENT_BYTES || tree.store.limits.isLarge())
                && !tree.store.skipsLargeValues
            ? bytesWithin(tree.root(), from, end)
            : 0;
    if (tree.store.hasMissingPages()
        && (end - from > JobLimits.ORDINARY_ELEMENTS || bytes > JobLimits.ORDINARY_ELEMENT_BYTES)) {
      // After a missing page, the ranks may be estimates, and must not trigger a limit error.
      return;
    }
    tree.store.limits.checkElementLimits(end - from, bytes);
    TreeWalk.EntryVisitor visitor =
        (_, leaf, index) -> {
          action.accept(reader.read(leaf, index));
          return true;
        };
    new TreeWalk(tree, from, end, visitor).visitAll(prefetch);
  }

  /** Returns a prefix of {@link #range} that is limited to about {@link #SLICE_BYTES}. */
  List<T> sizeLimitedRange(long from, long to) {
    List<T> items = new ArrayList<>();
    new TreeWalk(tree, from, to, (_, leaf, index) -> items.add(reader.read(leaf, index)))
        .visitUpTo(SLICE_BYTES);
    return items;
  }

  List<T> at(long[] ranks) {
    List<T> items = new ArrayList<>(ranks.length);
    long bytes = 0;
    for (long rank : ranks) {
      TreePath path = tree.at(rank, PagePrefetch.NONE);
      if (path.found) {
        bytes += path.leaf().entryBytes(path.index());
        tree.store.limits.checkElementLimits(ranks.length, bytes);
        items.add(reader.read(path.leaf(), path.index()));
      }
    }
    return items;
  }

  /**
   * Returns one step of a scan over a hash-ordered tree: about {@code count} (at least 1) elements
   * in whole leaves, from the unsigned hash {@code cursor} onwards. An element that is present
   * throughout the scan is returned exactly once.
   */
  Slice<T> scan(long cursor, long count) {
    PageStore store = tree.store;
    // The seed is 0 while the collection is small enough to need no hash order.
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
              // The first leaf begins before the cursor if it has taken over the hash range of a
              // removed sibling.
              if (rank > from
                  || store.hash(leaf.data(), leaf.keyStart(i), leaf.keyEnd(i)) >= cursor) {
                items.add(reader.read(leaf, i));
              }
            }
          }
          return true;
        };
    new TreeWalk(tree, from, from + Math.min(count, tree.size()), wholeLeaves)
        .visitUpTo(SLICE_BYTES);
    return new Slice<>(
        // The next cursor is the hash at which the following leaf begins, or 0 at the end.
        store.hasMissingPages() ? 0 : tree.at(last[0], PagePrefetch.NONE).nextHash(), items);
  }

  /**
   * Returns the total size of the leaves that are entirely within the range, without reading any
   * leaf.
   */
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
