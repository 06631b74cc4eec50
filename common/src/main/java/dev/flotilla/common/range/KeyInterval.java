package dev.flotilla.common.range;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** A half-open range of keys, {@code [start, end)}, as unsigned bytes. A null end is unbounded. */
public record KeyInterval(ByteString start, @Nullable ByteString end)
    implements Comparable<KeyInterval> {
  /** The {@code range_end} of etcd's API that means no upper bound: a single zero byte. */
  public static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

  public static final KeyInterval ALL = new KeyInterval(ByteString.EMPTY, null);

  public static KeyInterval ofKey(ByteString key) {
    return new KeyInterval(key, after(key));
  }

  /** Converts etcd's bounds, where an empty end means a single key and {@code \0} no bound. */
  public static KeyInterval of(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return ofKey(key);
    }
    return new KeyInterval(key, rangeEnd.equals(UNBOUNDED) ? null : rangeEnd);
  }

  /** Returns the smallest key greater than the given key. */
  public static ByteString after(ByteString key) {
    return key.concat(UNBOUNDED);
  }

  /** Returns the smallest key with the prefix. Keys are never empty. */
  public static ByteString firstOf(ByteString prefix) {
    return prefix.isEmpty() ? UNBOUNDED : prefix;
  }

  /** Returns the {@code range_end} for all keys that begin with the prefix. */
  public static ByteString afterPrefix(ByteString prefix) {
    for (int last = prefix.size() - 1; last >= 0; last--) {
      if (prefix.byteAt(last) != (byte) 0xFF) {
        byte[] next = {(byte) (prefix.byteAt(last) + 1)};
        return prefix.substring(0, last).concat(ByteString.copyFrom(next));
      }
    }
    return UNBOUNDED;
  }

  /** Returns the interval of all keys that begin with the prefix. */
  public static KeyInterval ofPrefix(ByteString prefix) {
    return of(firstOf(prefix), afterPrefix(prefix));
  }

  public KeyInterval intersect(KeyInterval other) {
    return new KeyInterval(
        RangeOrder.BYTES.compare(start, other.start) >= 0 ? start : other.start,
        compareEnds(end, other.end) <= 0 ? end : other.end);
  }

  /** Returns the smallest interval that contains both intervals. */
  public KeyInterval span(KeyInterval other) {
    return new KeyInterval(
        RangeOrder.BYTES.compare(start, other.start) <= 0 ? start : other.start,
        compareEnds(end, other.end) >= 0 ? end : other.end);
  }

  /** Returns whether this interval contains every key of the other interval. */
  public boolean covers(KeyInterval other) {
    return RangeOrder.BYTES.compare(start, other.start) <= 0 && compareEnds(end, other.end) >= 0;
  }

  public boolean isEmpty() {
    return end != null && RangeOrder.BYTES.compare(start, end) >= 0;
  }

  /** Returns whether the interval contains only {@code start}. */
  public boolean isOneKey() {
    return end != null
        && end.size() == start.size() + 1
        && end.byteAt(start.size()) == 0
        && end.startsWith(start);
  }

  public KeyInterval startingAt(ByteString key) {
    return new KeyInterval(key, end);
  }

  public boolean contains(ByteString key) {
    return RangeOrder.BYTES.compare(start, key) <= 0 && isBeforeEnd(key);
  }

  public boolean isBeforeEnd(ByteString key) {
    return end == null || RangeOrder.BYTES.compare(key, end) < 0;
  }

  @Override
  public int compareTo(KeyInterval other) {
    int starts = RangeOrder.BYTES.compare(start, other.start);
    return starts != 0 ? starts : compareEnds(end, other.end);
  }

  /** Compares two upper bounds; null is the greatest. */
  public static int compareEnds(@Nullable ByteString one, @Nullable ByteString other) {
    if (one == null || other == null) {
      return Boolean.compare(one == null, other == null);
    }
    return RangeOrder.BYTES.compare(one, other);
  }
}
