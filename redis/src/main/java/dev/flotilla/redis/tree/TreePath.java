package dev.flotilla.redis.tree;

import org.jspecify.annotations.Nullable;

/**
 * The way from a root to a place in a leaf, by height. It ends early at a page that is not read
 * yet, and is valid until its tree changes.
 */
final class TreePath {
  final Page[] pages;
  final int[] indexes;

  /** Whether the place holds the element that was looked for. Otherwise it would go there. */
  boolean found;

  private int lowest;

  TreePath(Page top) {
    pages = new Page[top.height + 1];
    indexes = new int[top.height + 1];
    lowest = pages.length;
  }

  void add(Page page, int index) {
    lowest = page.height;
    pages[lowest] = page;
    indexes[lowest] = index;
  }

  boolean reachesLeaf() {
    return lowest == 0;
  }

  Page leaf() {
    return pages[0];
  }

  /**
   * The size of the leaf, which its parent tells before it is read; 0 = unknown, or in the root.
   */
  long leafBytes() {
    return lowest <= 1 && pages.length > 1 ? pages[1].childBytes(indexes[1]) : 0;
  }

  int index() {
    return indexes[0];
  }

  <T> @Nullable T read(PageEntryReader<T> reader) {
    return found ? reader.read(leaf(), index()) : null;
  }

  /** The elements before the place, or before the page that is not read yet. */
  long rank() {
    long rank = indexes[0];
    for (int height = Math.max(1, lowest); height < pages.length; height++) {
      rank += pages[height].elementsBefore(indexes[height]);
    }
    return rank;
  }

  /** In a tree by hash: where the next leaf begins, or 0 after the last. */
  long nextHash() {
    for (int height = Math.max(1, lowest); height < pages.length; height++) {
      if (indexes[height] + 1 < pages[height].count()) {
        return pages[height].keyNumber(indexes[height] + 1, 0, PageStore.HASH_BYTES);
      }
    }
    return 0;
  }
}
