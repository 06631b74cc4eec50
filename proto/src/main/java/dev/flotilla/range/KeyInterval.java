package dev.flotilla.range;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The keys in {@code [start, end)}.
 *
 * @param end null = unbounded
 */
public record KeyInterval(ByteString start, @Nullable ByteString end)
    implements Comparable<KeyInterval> {
  /** The {@code range_end} that means no upper bound. */
  public static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

  public static final KeyInterval ALL = new KeyInterval(ByteString.EMPTY, null);

  public static KeyInterval ofKey(ByteString key) {
    return new KeyInterval(key, after(key));
  }

  /** As in a range request: an empty end means a single key, and {@code \0} no upper bound. */
  public static KeyInterval of(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return ofKey(key);
    }
    return new KeyInterval(key, rangeEnd.equals(UNBOUNDED) ? null : rangeEnd);
  }

  /** The first key after this one. */
  public static ByteString after(ByteString key) {
    return key.concat(UNBOUNDED);
  }

  /** The smallest key with the prefix. Keys are never empty. */
  public static ByteString firstOf(ByteString prefix) {
    return prefix.isEmpty() ? UNBOUNDED : prefix;
  }

  /** The {@code range_end} of all keys that begin with the prefix. */
  public static ByteString afterPrefix(ByteString prefix) {
    for (int last = prefix.size() - 1; last >= 0; last--) {
      if (prefix.byteAt(last) != (byte) 0xFF) {
        byte[] next = {(byte) (prefix.byteAt(last) + 1)};
        return prefix.substring(0, last).concat(ByteString.copyFrom(next));
      }
    }
    return UNBOUNDED;
  }

  /** The keys that begin with the prefix. */
  public static KeyInterval ofPrefix(ByteString prefix) {
    return of(firstOf(prefix), afterPrefix(prefix));
  }

  /** The intersection. */
  public KeyInterval intersect(KeyInterval other) {
    return new KeyInterval(
        RangeOrder.BYTES.compare(start, other.start) >= 0 ? start : other.start,
        compareEnds(end, other.end) <= 0 ? end : other.end);
  }

  /** The smallest interval that has the keys of both. */
  public KeyInterval span(KeyInterval other) {
    return new KeyInterval(
        RangeOrder.BYTES.compare(start, other.start) <= 0 ? start : other.start,
        compareEnds(end, other.end) >= 0 ? end : other.end);
  }

  /** Whether all keys of the other are in this one. */
  public boolean covers(KeyInterval other) {
    return RangeOrder.BYTES.compare(start, other.start) <= 0 && compareEnds(end, other.end) >= 0;
  }

  public boolean isEmpty() {
    return end != null && RangeOrder.BYTES.compare(start, end) >= 0;
  }

  /** Whether the interval contains only {@code start}. */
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
