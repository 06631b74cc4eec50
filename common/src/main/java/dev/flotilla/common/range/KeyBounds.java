package dev.flotilla.common.range;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * A union of key intervals, as the ascending list of their starts and ends. An unbounded last
 * interval has no end.
 */
public final class KeyBounds {
  private KeyBounds() {}

  public static List<ByteString> of(Collection<KeyInterval> intervals) {
    List<KeyInterval> merged = new ArrayList<>();
    for (KeyInterval next : intervals.stream().filter(each -> !each.isEmpty()).sorted().toList()) {
      boolean joinsLast =
          !merged.isEmpty() && KeyInterval.compareEnds(merged.getLast().end(), next.start()) >= 0;
      merged.add(joinsLast ? merged.removeLast().span(next) : next);
    }
    List<ByteString> bounds = new ArrayList<>();
    for (KeyInterval interval : merged) {
      bounds.add(interval.start());
      if (interval.end() != null) {
        bounds.add(interval.end());
      }
    }
    return bounds;
  }

  /** Returns whether the key is within the bounds. An empty list restricts nothing. */
  public static boolean admit(List<ByteString> bounds, ByteString key) {
    int index = Collections.binarySearch(bounds, key, RangeOrder.BYTES);
    int boundsUpToKey = index >= 0 ? index + 1 : -index - 1;
    return bounds.isEmpty() || boundsUpToKey % 2 == 1;
  }
}
