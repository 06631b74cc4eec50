package dev.flotilla.redis.tree;

import org.jspecify.annotations.Nullable;

/**
 * The path from the root of a B+tree to a position in a leaf. Its arrays are indexed by page
 * height. The path ends early if a page is not loaded yet, and is valid until the tree changes.
 */
final class TreePath {
  final Page[] pages;
  final int[] indexes;

  /** Whether the requested element is at this position, which is otherwise its insertion point. */
  boolean found;

  private int lowestHeight;

  TreePath(Page root) {
    pages = new Page[root.height + 1];
    indexes = new int[root.height + 1];
    lowestHeight = pages.length;
  }

  void add(Page page, int index) {
    lowestHeight = page.height;
    pages[lowestHeight] = page;
    indexes[lowestHeight] = index;
  }

  boolean reachesLeaf() {
    return lowestHeight == 0;
  }

  Page leaf() {
    return pages[0];
  }

  /**
   * Returns the leaf's size as recorded in its parent, so the leaf need not be loaded. Returns 0 if
   * the parent is not loaded, or the leaf is the root.
   */
  long leafBytes() {
    return lowestHeight <= 1 && pages.length > 1 ? pages[1].childBytes(indexes[1]) : 0;
  }

  int index() {
    return indexes[0];
  }

  <T> @Nullable T read(PageEntryReader<T> reader) {
    return found ? reader.read(leaf(), index()) : null;
  }

  /** Returns the number of elements before this position, or before the path's unloaded page. */
  long rank() {
    long rank = indexes[0];
    for (int height = Math.max(1, lowestHeight); height < pages.length; height++) {
      rank += pages[height].elementsBefore(indexes[height]);
    }
    return rank;
  }

  /** Returns the hash at which a hash-ordered tree's next leaf begins, or 0 if there is none. */
  long nextHash() {
    for (int height = Math.max(1, lowestHeight); height < pages.length; height++) {
      if (indexes[height] + 1 < pages[height].count()) {
        return pages[height].numberInKey(indexes[height] + 1, 0, PageStore.HASH_BYTES);
      }
    }
    return 0;
  }
}
