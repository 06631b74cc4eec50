package dev.flotilla.redis.tree;

/** How many neighbours are read along with a missing page, because they are likely to be next. */
enum PagePrefetch {
  NONE(0),
  RANGE(4),
  /** The pops of one batch find a missing page one after the other, so each would cost a round. */
  POP(64);

  private final int pages;

  PagePrefetch(int pages) {
    this.pages = pages;
  }

  void around(PageStore store, Page parent, int index) {
    // Inner pages are far apart, and the next leaves are not known before this one is read.
    if (parent.height == 1) {
      along(store, parent, index, 1);
      along(store, parent, index, -1);
    }
  }

  private void along(PageStore store, Page parent, int index, int step) {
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
