package dev.flotilla.transfer.resp;

import dev.flotilla.redis.dump.Element;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pages through a Redis list whose indexes shift as clients push and pop at its head. Pages
 * overlap, and each resumes after the previous page's last element; a page that lacks this element
 * is a miss. An unchanged list is read exactly. A changing list is usually read without a gap, so
 * that {@link ListSync} has to rewrite only the copy's ends.
 */
final class ListCursor {
  private static final int OVERLAP_DIVISOR = 16;
  private static final int MAX_MISSES = 32;

  private long next;
  private @Nullable Element last;
  private int misses;
  private boolean hasEnded;

  boolean hasEnded() {
    return hasEnded;
  }

  /** Returns the next page's start index. After a miss, earlier and later ones alternate. */
  long start(int count) {
    long pages = misses % 2 == 0 ? misses / 2 : -(misses + 1) / 2;
    return overlaps(count) ? Math.max(0, next - count / OVERLAP_DIVISOR + pages * count) : next;
  }

  private boolean overlaps(int count) {
    return last != null && count >= OVERLAP_DIVISOR && misses < MAX_MISSES;
  }

  /** Consumes the page that was read from {@link #start}, and returns its new elements. */
  List<Element> advance(List<Element> page, int count) {
    long start = start(count);
    int known = overlaps(count) ? indexOfLast(page, next - 1 - start) + 1 : 0;
    if (overlaps(count) && known == 0) {
      misses = start == 0 && page.size() < count ? MAX_MISSES : misses + 1;
      return List.of();
    }
    misses = 0;
    next = start + page.size();
    hasEnded = page.size() < count;
    last = page.isEmpty() ? null : page.getLast();
    return page.subList(known, page.size());
  }

  private int indexOfLast(List<Element> page, long expected) {
    return expected >= 0 && expected < page.size() && page.get((int) expected).equals(last)
        ? (int) expected
        : page.indexOf(last);
  }
}
