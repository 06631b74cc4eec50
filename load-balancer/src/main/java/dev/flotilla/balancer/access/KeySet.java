package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** An immutable set of key intervals, in which overlapping and adjacent ones are merged. */
final class KeySet {
  static final KeySet ALL = new KeySet(List.of(KeyInterval.ALL));
  static final KeySet NONE = new KeySet(List.of());

  /** The disjoint intervals, indexed by start key. */
  private final TreeMap<ByteString, KeyInterval> intervals = new TreeMap<>(RangeOrder.BYTES);

  KeySet(Collection<KeyInterval> ranges) {
    ranges.stream()
        .filter(range -> !range.isEmpty())
        .map(KeySet::normaliseStart)
        .sorted()
        .forEach(this::append);
  }

  /**
   * Converts the start key {@code \0} to the empty key. The two are equivalent, because keys are
   * never empty and {@code \0} is therefore the smallest key.
   */
  private static KeyInterval normaliseStart(KeyInterval interval) {
    return interval.start().equals(KeyInterval.UNBOUNDED)
        ? new KeyInterval(ByteString.EMPTY, interval.end())
        : interval;
  }

  private void append(KeyInterval next) {
    Map.Entry<ByteString, KeyInterval> last = intervals.lastEntry();
    ByteString lastEnd = last == null ? null : last.getValue().end();
    if (last == null || (lastEnd != null && RangeOrder.BYTES.compare(next.start(), lastEnd) > 0)) {
      intervals.put(next.start(), next);
    } else if (KeyInterval.compareEnds(next.end(), lastEnd) > 0) {
      intervals.put(last.getKey(), new KeyInterval(last.getKey(), next.end()));
    }
  }

  List<KeyInterval> intervals() {
    return List.copyOf(intervals.values());
  }

  boolean containsAll(KeyInterval range) {
    if (this == ALL) {
      return true; // A fast path, because this check runs for every event of every watch.
    }
    Map.Entry<ByteString, KeyInterval> floor = intervals.floorEntry(range.start());
    return floor != null
        && floor.getValue().contains(range.start())
        && KeyInterval.compareEnds(range.end(), floor.getValue().end()) <= 0;
  }

  boolean containsAny(KeyInterval range) {
    ByteString next = intervals.ceilingKey(range.start());
    return contains(range.start()) || (next != null && range.isBeforeEnd(next));
  }

  boolean contains(ByteString key) {
    Map.Entry<ByteString, KeyInterval> floor = intervals.floorEntry(key);
    return floor != null && floor.getValue().isBeforeEnd(key);
  }
}
