package dev.flotilla.redis.tree;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.flotilla.redis.view.CommandError;
import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * The free list of a collection's part numbers. Reusing numbers lets a queue overwrite the same
 * records, whereas new numbers would leave many tombstones.
 *
 * <p>Numbers are allocated in long consecutive runs, as in a ring buffer, so those that a queue
 * frees form few ranges. The tree's root stores only the largest ranges. Random removals may
 * therefore leak numbers, but 48 bits last for centuries even without any reuse.
 */
final class PartNumbers {
  private static final int MAX_STORED_RANGES = 16;

  /** A new run starts only in a free range of at least {@code next / LONG_RUN_DIVISOR}. */
  private static final int LONG_RUN_DIVISOR = 4;

  private static final long MAX_NUMBER = (1L << 48) - 1;

  /** This number and all higher ones are free. */
  private long next = 1;

  /** The free ranges below {@link #next}, as a map from inclusive start to exclusive end. */
  private final TreeMap<Long, Long> ranges = new TreeMap<>();

  private long lastAllocated;

  long allocate() {
    long number = ranges.containsKey(lastAllocated + 1) ? lastAllocated + 1 : startOfLongRun();
    Long end = ranges.remove(number);
    if (end == null) {
      next++;
    } else if (number + 1 < end) {
      ranges.put(number + 1, end);
    }
    lastAllocated = number;
    return number;
  }

  /** Allocates consecutive numbers, and returns the first. */
  long allocateRun(int count) {
    for (Map.Entry<Long, Long> range : ranges.entrySet()) {
      long first = range.getKey();
      long end = range.getValue();
      if (end - first >= count) {
        ranges.remove(first);
        if (first + count < end) {
          ranges.put(first + count, end);
        }
        return first;
      }
    }
    next += count;
    return next - count;
  }

  private long startOfLongRun() {
    for (Map.Entry<Long, Long> range : ranges.entrySet()) {
      if (range.getValue() - range.getKey() >= next / LONG_RUN_DIVISOR) {
        return range.getKey();
      }
    }
    return next;
  }

  void release(long number) {
    if (isFree(number)) {
      throw CommandError.unreadableData();
    }
    Map.Entry<Long, Long> below = ranges.lowerEntry(number);
    long first = below != null && below.getValue() == number ? below.getKey() : number;
    Long above = ranges.remove(number + 1);
    long end = above == null ? number + 1 : above;
    if (end == next) {
      ranges.remove(first);
      next = first;
    } else {
      ranges.put(first, end);
    }
  }

  boolean isFree(long number) {
    Map.Entry<Long, Long> range = ranges.floorEntry(number);
    return number < 1 || number >= next || (range != null && number < range.getValue());
  }

  void releaseAll() {
    next = 1;
    lastAllocated = 0;
    ranges.clear();
  }

  void readFrom(CodedInputStream in) throws IOException {
    next = in.readUInt64();
    lastAllocated = Math.clamp(in.readUInt64(), 0, MAX_NUMBER);
    int count = in.readUInt32();
    if (next < 1 || next > MAX_NUMBER || count < 0 || count > MAX_STORED_RANGES) {
      throw CommandError.unreadableData();
    }
    for (int i = 0; i < count; i++) {
      long first = in.readUInt64();
      long end = first + in.readUInt64();
      if (first < 1 || end <= first || end >= next) {
        throw CommandError.unreadableData();
      }
      ranges.put(first, end);
    }
  }

  /** Drops the smallest ranges if there are too many, and returns a bound on the encoded size. */
  int trim() {
    if (ranges.size() > MAX_STORED_RANGES) {
      ranges.entrySet().stream()
          .sorted(Comparator.comparingLong(range -> range.getKey() - range.getValue()))
          .skip(MAX_STORED_RANGES)
          .map(Map.Entry::getKey)
          .toList()
          .forEach(ranges::remove);
    }
    return (2 + 2 * ranges.size())
            * CodedOutputStream.computeUInt64SizeNoTag(Math.max(next, lastAllocated))
        + 1;
  }

  void writeTo(CodedOutputStream out) throws IOException {
    out.writeUInt64NoTag(next);
    out.writeUInt64NoTag(lastAllocated);
    out.writeUInt32NoTag(ranges.size());
    for (Map.Entry<Long, Long> range : ranges.entrySet()) {
      out.writeUInt64NoTag(range.getKey());
      out.writeUInt64NoTag(range.getValue() - range.getKey());
    }
  }
}
