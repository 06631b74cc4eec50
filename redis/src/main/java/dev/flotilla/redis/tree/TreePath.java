package dev.flotilla.redis.tree;

import org.jspecify.annotations.Nullable;

/**
 * The path from the root of a B+tree to a position in a leaf. Its arrays are indexed by page
 * height, with the leaf at 0. The path ends early if a page is not loaded yet, and is valid until
 * the tree changes.
 */
final class TreePath {
  final Page[] pages;
  final int[] indexes;

  /**
   * Whether the requested element is at this position. If not, the position is its insertion point.
   */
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

  /**
   * Returns the number of elements before this position, or before the unloaded page at which the
   * path ends.
   */
  long rank() {
    long rank = indexes[0];
    for (int height = Math.max(1, lowestHeight); height < pages.length; height++) {
      rank += pages[height].elementsBefore(indexes[height]);
    }
    return rank;
  }

  /**
   * Returns the hash at which the next leaf of a hash-ordered tree begins, or 0 if this leaf is the
   * last.
   */
  long nextHash() {
    for (int height = Math.max(1, lowestHeight); height < pages.length; height++) {
      if (indexes[height] + 1 < pages[height].count()) {
        return pages[height].numberInKey(indexes[height] + 1, 0, PageStore.HASH_BYTES);
      }
    }
    return 0;
  }
}
