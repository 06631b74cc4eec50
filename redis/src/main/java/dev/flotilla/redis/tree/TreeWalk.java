package dev.flotilla.redis.tree;

import dev.flotilla.common.operation.TxnLimits;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One in-order traversal of a range of ranks in a counted B+tree. After the first unloaded page, it
 * visits no more entries and only requests the following pages, for the command's rerun.
 */
final class TreeWalk {
  /**
   * The initial read-ahead of a search, in pages. Later read-ahead is {@link #WINDOW_GROWTH} times
   * the bytes already scanned.
   */
  private static final int FIRST_WINDOW_PAGES = 16;

  private static final int WINDOW_GROWTH = 3;

  /**
   * The range size above which a large job <i>streams</i> pages: it waits for them as it proceeds,
   * instead of collecting them all in memory.
   */
  private static final long MIN_STREAMED_BYTES = 2 << 20;

  @FunctionalInterface
  interface EntryVisitor {
    /** Visits an entry, and returns false to end the traversal. */
    boolean visit(long rank, Page leaf, int index);

    /**
     * Called instead of {@link #visit} for an element that is {@linkplain #skipLargerThan skipped}.
     * Returns false to end the traversal.
     */
    default boolean visitSkipped() {
      return true;
    }
  }

  private final Tree tree;
  private final long from;
  private final long to;
  private final EntryVisitor visitor;
  private boolean backwards;
  private boolean mayEndEarly;

  /** The neighbouring leaves to fetch along with an unloaded leaf at either end of the range. */
  private PagePrefetch prefetch = PagePrefetch.NONE;

  /** The byte limit. The traversal ends after the leaf with which it is reached. */
  private long maxBytes = Long.MAX_VALUE;

  /** Reused for the leaves of a search, which would otherwise spend most of its time allocating. */
  private byte[] buffer = PageBytes.EMPTY;

  private long maxElementBytes = Long.MAX_VALUE;
  private long scannedBytes;
  private boolean hitUnloadedPage;
  private boolean streaming;

  /** The current page of height 2 while streaming, whose child is at {@link #parentIndex}. */
  private @Nullable Page grandparent;

  private int parentIndex;

  TreeWalk(Tree tree, long from, long to, EntryVisitor visitor) {
    this.tree = tree;
    this.from = from;
    this.to = to;
    this.visitor = visitor;
  }

  /** Skips elements above {@code elementBytes} unread. Each such element is alone in its leaf. */
  TreeWalk skipLargerThan(long elementBytes) {
    maxElementBytes = elementBytes;
    return this;
  }

  /** Traverses the whole range. */
  void visitAll(PagePrefetch policy) {
    prefetch = policy;
    run();
  }

  void visitUpTo(long bytes) {
    maxBytes = bytes;
    run();
  }

  /**
   * Traverses the range with growing read-ahead, for a visitor that may stop early. The visitor
   * must not retain a leaf.
   */
  void search(boolean descending) {
    backwards = descending;
    mayEndEarly = true;
    if (!tree.root().isLeaf()) {
      buffer = new byte[tree.store.sizes.pageBytes() + 1];
    }
    run();
  }

  private void run() {
    if (from < to) {
      streaming =
          tree.store.limits.isLarge()
              && maxElementBytes == Long.MAX_VALUE
              && Math.min(
                      (double) maxBytes,
                      (double) tree.bytes() * (Math.min(to, tree.size()) - from) / tree.size())
                  > MIN_STREAMED_BYTES;
      if (streaming && tree.store.hasMissingPages()) {
        // The range was computed while pages were missing, so streaming it would be wasted work.
        return;
      }
      walk(tree.root(), 0);
    }
  }

  private boolean walk(Page page, long firstRank) {
    if (page.isLeaf()) {
      scannedBytes += page.leafBytes();
      return hitUnloadedPage || visit(page, firstRank);
    }
    long edge = backwards ? firstRank + page.elements() : firstRank;
    for (int i = 0; i < page.count(); i++) {
      int index = backwards ? page.count() - 1 - i : i;
      long elements = page.childElements(index);
      long start = backwards ? edge - elements : edge;
      edge = backwards ? start : start + elements;
      if (start >= to || start + elements <= from) {
        continue;
      }
      if (scannedBytes >= maxBytes) {
        return false;
      }
      if (elements == 1 && page.childBytes(index) > maxElementBytes) {
        scannedBytes += tree.store.sizes.pageBytes();
        if (!hitUnloadedPage && !visitor.visitSkipped()) {
          return false;
        }
        continue;
      }
      if (streaming && !hitUnloadedPage) {
        stream(page, index);
      }
      Page child = tree.store.peek(tree.schema, page, index, buffer);
      if (child == null) {
        onUnloadedPage(page, index, start);
      } else if (!walk(child, start)) {
        return false;
      }
    }
    return true;
  }

  /** Waits until a child page is loaded. A read of that page also fetches the pages after it. */
  private void stream(Page page, int index) {
    if (page.height == 2) {
      grandparent = page;
      parentIndex = index;
    }
    tree.store.streamChild(page, index, () -> readAheadWindow(page, index));
  }

  /**
   * Returns the numbers of a child page and the pages after it. For leaves, the list continues into
   * the following parents until it reaches {@code LARGE_STEP_BYTES}, the size of one read response.
   */
  private List<Long> readAheadWindow(Page parent, int index) {
    List<Long> numbers = new ArrayList<>();
    long bytes = addChildren(parent, index, numbers);
    Page above = parent.height == 1 ? grandparent : null;
    int step = backwards ? -1 : 1;
    for (int i = parentIndex + step;
        above != null && i >= 0 && i < above.count() && bytes < TxnLimits.LARGE_STEP_BYTES;
        i += step) {
      int next = i;
      tree.store.streamChild(above, next, () -> readAheadWindow(above, next));
      Page sibling = tree.peek(above, next);
      if (sibling != null) {
        bytes += addChildren(sibling, backwards ? sibling.count() - 1 : 0, numbers);
      }
    }
    return numbers;
  }

  private long addChildren(Page parent, int first, List<Long> numbers) {
    long bytes = 0;
    for (int i = first; i >= 0 && i < parent.count(); i += backwards ? -1 : 1) {
      numbers.add(parent.childNumber(i));
      bytes += parent.childBytes(i);
    }
    return bytes;
  }

  private void onUnloadedPage(Page parent, int index, long start) {
    if (mayEndEarly && !hitUnloadedPage) {
      long window = (long) FIRST_WINDOW_PAGES * tree.store.sizes.pageBytes();
      maxBytes = scannedBytes + Math.max(window, WINDOW_GROWTH * scannedBytes);
    }
    hitUnloadedPage = true;
    scannedBytes += parent.childBytes(index);
    if (start <= from || start + parent.childElements(index) >= to) {
      prefetch.prefetchSiblings(tree.store, parent, index);
    }
  }

  private boolean visit(Page leaf, long firstRank) {
    int first = (int) Math.max(0, from - firstRank);
    int end = (int) Math.min(leaf.count(), to - firstRank);
    for (int i = first; i < end; i++) {
      int index = backwards ? end - 1 - (i - first) : i;
      if (!visitor.visit(firstRank + index, leaf, index)) {
        return false;
      }
    }
    return true;
  }
}
