package dev.flotilla.redis.tree;

/**
 * The read-ahead policies for B+tree leaves: how many siblings on each side are fetched along with
 * an unloaded leaf, because they are likely to be needed next.
 */
enum PagePrefetch {
  NONE(0),
  /** The policy for reads of consecutive elements. */
  RANGE(4),
  /**
   * The policy for commands such as LPOP. Many pops that run as one batch discover unloaded pages
   * one at a time, so without read-ahead each page would cost a round trip to the cluster.
   */
  POP(64);

  private final int pages;

  PagePrefetch(int pages) {
    this.pages = pages;
  }

  void prefetchSiblings(PageStore store, Page parent, int index) {
    // Only leaves are prefetched, because an inner page's leaves are unknown until it is read.
    if (parent.height == 1) {
      prefetchInDirection(store, parent, index, 1);
      prefetchInDirection(store, parent, index, -1);
    }
  }

  private void prefetchInDirection(PageStore store, Page parent, int index, int step) {
    long bytes = (long) pages * store.sizes.pageBytes();
    for (int i = index + step; i >= 0 && i < parent.count(); i += step) {
      bytes -= Math.max(parent.childBytes(i), store.sizes.pageBytes());
      if (bytes < 0) {
        return;
      }
      store.prefetch(parent, i);
    }
  }
}
