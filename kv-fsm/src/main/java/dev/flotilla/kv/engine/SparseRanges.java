package dev.flotilla.kv.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Caches the key ranges in which a scan has skipped many tombstones, each with the few live keys
 * that it contains. Later scans look those keys up and jump over the range. Reading the head of a
 * queue or the prefix of a contended lock therefore costs the same however many keys were deleted
 * there, even before a compaction removes the tombstones.
 *
 * <p>Invariant: every live key within a cached range is in that range's key set. Dropping a range
 * is always safe.
 */
final class SparseRanges {
  /** A chunk of a scan is cached if it has skipped at least this many tombstones. */
  private static final int MIN_TOMBSTONES = 32;

  /** Scans are divided into chunks of at most this many live keys. */
  private static final int CHUNK_KEYS = 64;

  private static final int MAX_KEYS = 2 * CHUNK_KEYS;

  /** Approximate overhead of a key in a tree. */
  private static final int ENTRY_BYTES = 64;

  /** The store that the ranges describe. */
  interface Source {
    byte @Nullable [] get(byte[] key);

    void scan(byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor);

    long skippedTombstoneCount();
  }

  private static final class Range {
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    private byte[] end;

    Range(byte[] end) {
      this.end = end;
    }
  }

  private final Source source;
  private final int maxBytes;

  /** The cached ranges, which do not overlap, by start key. */
  private final NavigableMap<byte[], Range> ranges = new TreeMap<>(Arrays::compareUnsigned);

  private long bytes;

  SparseRanges(Source source, int maxBytes) {
    this.maxBytes = maxBytes;
    this.source = source;
  }

  /** Updates the range that contains the key. Must be called for every put and delete. */
  void onWrite(byte[] key, byte[] value) {
    Map.Entry<byte[], Range> found = containing(key);
    if (found == null) {
      return;
    }
    Range range = found.getValue();
    if (KvEngine.isAbsent(value)) {
      bytes -= range.keys.remove(key) ? sizeOf(key) : 0;
    } else if (range.keys.add(key)) {
      bytes += sizeOf(key);
      if (range.keys.size() > MAX_KEYS) {
        truncateAtFirstKey(found.getKey(), range);
      }
      limitMemory();
    }
  }

  private void truncateAtFirstKey(byte[] start, Range range) {
    bytes += sizeOf(range.keys.first()) - sizeOf(range.end);
    range.end = range.keys.first();
    range.keys.forEach(key -> bytes -= sizeOf(key));
    range.keys.clear();
    if (Arrays.equals(start, range.end)) {
      ranges.remove(start);
      bytes -= 2 * sizeOf(start);
    }
  }

  void clear() {
    ranges.clear();
    bytes = 0;
  }

  /** Scans like {@link KvEngine#scan}, except that the visitor must not start another scan. */
  void scan(byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor) {
    byte[] at = from;
    while (at != null && isBefore(at, to)) {
      Map.Entry<byte[], Range> known = containing(at);
      at = known == null ? scanSource(at, to, visitor) : lookUp(known.getValue(), at, to, visitor);
    }
  }

  /** Visits a cached range by point lookups. Returns where to continue, or null if finished. */
  private byte @Nullable [] lookUp(
      Range range, byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor) {
    // The keys are copied, because a read may make the source apply buffered writes, whose onWrite
    // calls change the range.
    byte[] end = range.end;
    for (byte[] key : List.copyOf(range.keys.tailSet(from, true))) {
      if (!isBefore(key, to) || !visitor.visit(key, Objects.requireNonNull(source.get(key)))) {
        return null;
      }
    }
    return end;
  }

  /** Scans the source up to the next cached range. Returns where to continue, or null if done. */
  private byte @Nullable [] scanSource(
      byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor) {
    byte[] next = ranges.higherKey(from);
    byte[] end = next != null && isBefore(next, to) ? next : to;
    RangeRecorder recorder = new RangeRecorder(from, visitor);
    source.scan(from, end, recorder);
    if (!recorder.stopped && end != null) {
      recorder.endChunk(end);
    }
    limitMemory();
    return recorder.stopped ? null : end;
  }

  private final class RangeRecorder implements KvEngine.Visitor {
    private final KvEngine.Visitor visitor;
    private final List<byte[]> keys = new ArrayList<>();
    private byte[] start;
    private long tombstonesAtStart = source.skippedTombstoneCount();
    private boolean stopped;
    private long keyBytes;

    RangeRecorder(byte[] start, KvEngine.Visitor visitor) {
      this.start = start;
      this.visitor = visitor;
    }

    @Override
    public boolean visit(byte[] key, byte[] value) {
      keys.add(key);
      keyBytes += key.length;
      stopped = !visitor.visit(key, value);
      if (stopped || keys.size() == CHUNK_KEYS || keyBytes >= maxBytes) {
        endChunk(Arrays.copyOf(key, key.length + 1));
      }
      return !stopped;
    }

    void endChunk(byte[] end) {
      long tombstones = source.skippedTombstoneCount();
      if (tombstones - tombstonesAtStart >= MIN_TOMBSTONES && bytes <= maxBytes) {
        addRange(start, end, keys);
      }
      start = end;
      tombstonesAtStart = tombstones;
      keys.clear();
      keyBytes = 0;
    }
  }

  /** Caches a range, by extending the one that ends at {@code start} if that has capacity. */
  private void addRange(byte[] start, byte[] end, List<byte[]> keys) {
    Map.Entry<byte[], Range> before = ranges.lowerEntry(start);
    Range range;
    if (before != null
        && Arrays.equals(before.getValue().end, start)
        && before.getValue().keys.size() + keys.size() <= MAX_KEYS) {
      range = before.getValue();
      bytes += sizeOf(end) - sizeOf(range.end);
      range.end = end;
    } else {
      range = new Range(end);
      ranges.put(start, range);
      bytes += sizeOf(start) + sizeOf(end);
    }
    range.keys.addAll(keys);
    keys.forEach(key -> bytes += sizeOf(key));
  }

  private void limitMemory() {
    if (bytes > maxBytes) {
      clear();
    }
  }

  private Map.@Nullable Entry<byte[], Range> containing(byte[] key) {
    Map.Entry<byte[], Range> found = ranges.floorEntry(key);
    return found != null && isBefore(key, found.getValue().end) ? found : null;
  }

  private static boolean isBefore(byte[] key, byte @Nullable [] end) {
    return end == null || Arrays.compareUnsigned(key, end) < 0;
  }

  private static long sizeOf(byte[] key) {
    return (long) ENTRY_BYTES + key.length;
  }
}
