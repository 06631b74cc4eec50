package dev.flotilla.kv.engine;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A write-back cache that keeps dirty and recently used records in a circular buffer. The cache
 * consists of a few primitive arrays, so the garbage collector has nothing to trace and replaced
 * records leave no garbage. Writes go to the active segment, while the frozen segment is written
 * back to the storage engine.
 *
 * <pre>
 *   head - capacity       head - capacity/2       frozenFrom           activeFrom          head
 *   ────────┬──────────────────────┬───────────────────┬───────────────────┬────────────────┬─────
 *   over-   │ clean, copied to the │ clean, left       │ frozen: dirty,    │ active: dirty, │ next
 *   written │ head when read       │ in place          │ immutable         │ updated in     │
 *           │                      │                   │                   │ place          │
 * </pre>
 *
 * Positions count bytes from the beginning and never wrap; the offset in the buffer is the position
 * modulo the capacity. A record is evicted by being overwritten, when its position is below {@code
 * head - capacity}. Reading a record in the older half copies it to the head. The active and the
 * frozen segment together are smaller than the buffer, so dirty records are never overwritten.
 *
 * <p>The index is an eight-way set-associative table of positions. Each entry is tagged with some
 * bits of its key's hash, which avoids most comparisons with other keys. A full bucket drops its
 * oldest entry; if that record is dirty, a separate map keeps its position.
 *
 * <p>To support scans, the records of both segments are linked into chains by the first two bytes
 * of their keys.
 *
 * <p>Not thread-safe, except that another thread may read the frozen segment.
 */
final class WriteBackCache {
  static final int MIN_CAPACITY = 4 << 10;

  /**
   * The largest write is the buffer's size divided by this number. The active segment has the same
   * limit while another segment is frozen.
   */
  private static final int SEGMENTS_PER_BUFFER = 4;

  /**
   * The share of the buffer that the active segment may fill while no segment is frozen. A larger
   * segment absorbs more overwrites.
   */
  private static final double MAX_SEGMENT_SHARE = 0.4;

  private static final int MIN_PAGE_BYTES = 512;
  private static final int WAYS = 8;
  private static final int MAX_CAPACITY = 1 << 30;
  private static final int MAX_CHAINS = 1 << 12;
  private static final int BYTES_PER_CHAIN = 512;
  private static final int CACHE_LINE_BYTES = 64;
  private static final int PRELOADED_LINES = 3;
  private static final long NOT_FOUND = -1;
  private static final int TAG_BITS = 16;
  private static final long TAG_MASK = (1L << TAG_BITS) - 1;
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  // The buffer is bufferBytes long, and begins at firstByte of this array.
  private final byte[] buffer;
  private final int firstByte;
  private final int bufferBytes;

  private final int segmentBytes;
  private final int maxSegmentBytes;

  /** Position and tag per index cell. Positions that are no longer in the buffer count as empty. */
  private final long[] index;

  private final int firstCell;
  private final int cells;

  /** The positions of dirty records that were dropped from a full bucket. Nearly always empty. */
  private final Map<byte[], Long> overflow = new TreeMap<>(Arrays::compareUnsigned);

  /** The last record's position per two-byte key prefix. Several prefixes may share a chain. */
  private final long[] chains;

  private BitSet activePrefixes = new BitSet();
  private BitSet frozenPrefixes = new BitSet();
  private long frozenFrom;
  private long activeFrom;
  private long head;

  /** The last position with offset 0 up to the head, which spares each lookup a division. */
  private long lapStart;

  /** The number of dirty records in the active segment. */
  private int dirtyCount;

  @SuppressWarnings("unused") // The JIT would remove the loads of preload() without this result.
  private long preloadedSum;

  /** Creates an empty cache. The index and the chains add up to a quarter of the capacity. */
  WriteBackCache(int capacityBytes) {
    this(CacheMemory.withCapacity(checkCapacity(capacityBytes)));
  }

  /** Creates an empty cache in memory that may have held another one. */
  WriteBackCache(CacheMemory memory) {
    int capacityBytes = checkCapacity(memory.capacity);
    buffer = memory.records;
    firstByte = memory.firstByte;
    bufferBytes = capacityBytes / CacheRecord.ALIGNMENT * CacheRecord.ALIGNMENT;
    segmentBytes = bufferBytes / SEGMENTS_PER_BUFFER;
    maxSegmentBytes = (int) (bufferBytes * MAX_SEGMENT_SHARE);
    index = memory.index;
    firstCell = memory.firstCell;
    cells = CacheMemory.cellsFor(capacityBytes);
    Arrays.fill(index, firstCell, firstCell + cells, 0);
    chains = new long[Math.min(MAX_CHAINS, Integer.highestOneBit(capacityBytes / BYTES_PER_CHAIN))];
    // Position 0, the initial value in index and chains, must be outside the buffer.
    head = 2L * bufferBytes;
    activeFrom = frozenFrom = lapStart = head;
  }

  private static int checkCapacity(int bytes) {
    if (bytes < MIN_CAPACITY || bytes > MAX_CAPACITY) {
      throw new IllegalArgumentException(
          "a buffer of %d bytes: %d to %d are expected"
              .formatted(bytes, MIN_CAPACITY, MAX_CAPACITY));
    }
    return bytes;
  }

  /** Returns the value, {@link KvEngine#ABSENT} if known to be absent, or null if not cached. */
  byte @Nullable [] get(byte[] key) {
    return get(key, /* mayMove= */ true);
  }

  /** Without {@code mayMove}, an old record is not copied to the head, and nothing changes. */
  byte @Nullable [] get(byte[] key, boolean mayMove) {
    long hash = XXH3.hashBytesToLong(key);
    long position = locate(key, hash);
    if (position == NOT_FOUND) {
      return null;
    }
    byte[] value = CacheRecord.value(buffer, offset(position));
    if (mayMove && position < head - bufferBytes / 2) {
      putClean(key, hash, value);
    }
    return value;
  }

  /**
   * Loads the keys' index cells and records into the processor's cache. A lookup misses that cache
   * twice in a row, whereas the loads of these short loops overlap.
   */
  void preload(List<byte[]> keys) {
    long[] hashes = new long[keys.size()];
    for (int i = 0; i < hashes.length; i++) {
      hashes[i] = XXH3.hashBytesToLong(keys.get(i));
    }
    long sum = 0;
    for (long hash : hashes) {
      sum += index[bucket(hash)] + index[bucket(hash) + WAYS - 1];
    }
    int[] offsets = new int[hashes.length];
    for (int i = 0; i < hashes.length; i++) {
      offsets[i] = likelyOffset(hashes[i]);
    }
    for (int offset : offsets) {
      for (int line = 0; line < PRELOADED_LINES; line++) {
        sum += buffer[Math.min(offset + line * CACHE_LINE_BYTES, buffer.length - 1)];
      }
    }
    preloadedSum = sum;
  }

  /** Returns the offset of a record with the hash's tag, or 0, without comparing keys. */
  private int likelyOffset(long hash) {
    long position = 0;
    for (int cell = bucket(hash); cell < bucket(hash) + WAYS; cell++) {
      position = (index[cell] & TAG_MASK) == tag(hash) ? position(cell) : position;
    }
    return position < head - bufferBytes ? 0 : offset(position);
  }

  boolean has(byte[] key) {
    return locate(key, XXH3.hashBytesToLong(key)) != NOT_FOUND;
  }

  /** Caches a record from the engine. Returns false if dirty records must be written back first. */
  boolean putClean(byte[] key, byte[] value) {
    return putClean(key, XXH3.hashBytesToLong(key), value);
  }

  private boolean putClean(byte[] key, long hash, byte[] value) {
    int size = CacheRecord.size(key.length, capacityFor(value));
    if (size > segmentBytes / SEGMENTS_PER_BUFFER) {
      return true; // too large: would displace too many other records
    }
    if (!hasCapacityFor(size) && !isFrozen() && dirtyCount == 0) {
      activeFrom = head;
      activePrefixes.clear();
      release();
    }
    if (!hasCapacityFor(size)) {
      return false;
    }
    append(key, hash, value, capacityFor(value), /* isDirty= */ false);
    return true;
  }

  /** A page that is read is usually written next, and must not move if it gains an element. */
  private static int capacityFor(byte[] value) {
    return value.length < MIN_PAGE_BYTES ? value.length : value.length + value.length / 32;
  }

  boolean hasCapacityFor(long bytes) {
    if (!isFrozen()) {
      return activeBytes() + bytes <= maxSegmentBytes;
    }
    // The bytes count twice, because a record that does not fit at the buffer's end leaves a gap
    // there of up to its own size. A quarter of the buffer is reserved for short-lived records such
    // as locks. WriteBackEngine, which uses this cache, first keeps those elsewhere, and may later
    // put them here without checking the capacity.
    return activeBytes() + bytes <= segmentBytes
        && head - frozenFrom + 2 * bytes <= bufferBytes - segmentBytes;
  }

  /** Returns whether this many bytes would fit into an empty segment. */
  boolean fitsInSegment(long bytes) {
    return bytes <= segmentBytes;
  }

  /** Returns an upper bound of the records' space, even if each is put several times. */
  static long maxBytes(int records, long keyAndValueBytes) {
    return keyAndValueBytes * 3 / 2 + (long) records * (CacheRecord.HEADER_BYTES + 16);
  }

  /** Stores a value as a dirty record. The active segment must have enough capacity. */
  void put(byte[] key, byte[] value) {
    long hash = XXH3.hashBytesToLong(key);
    long position = locate(key, hash);
    int capacity = capacityFor(value);
    if (position >= activeFrom) {
      int offset = offset(position);
      if (CacheRecord.capacity(buffer, offset) >= value.length) {
        if (!CacheRecord.isDirty(buffer, offset)) {
          dirtyCount++;
        }
        CacheRecord.replace(buffer, offset, value);
        return;
      }
      if (CacheRecord.capacity(buffer, offset) >= CacheRecord.ALIGNMENT) {
        // Reserve spare capacity, since the value is growing. A key that was absent needs none.
        capacity = value.length + Math.min(value.length / 2, value.length / 8 + 128);
      }
    }
    append(key, hash, value, capacity, /* isDirty= */ true);
    dirtyCount++;
  }

  /** Removes a key, whose record must not be dirty. */
  void invalidate(byte[] key) {
    int cell = find(key, XXH3.hashBytesToLong(key));
    if (cell >= 0) {
      index[cell] = 0;
    } else if (!overflow.isEmpty()) {
      overflow.remove(key);
    }
  }

  /** Returns whether there is a frozen segment that has not been released yet. */
  boolean isFrozen() {
    return frozenFrom < activeFrom;
  }

  boolean hasDirtyRecords() {
    return isFrozen() || dirtyCount > 0;
  }

  /**
   * Freezes the active segment and returns its dirty records. The records do not change until
   * {@link #release} is called, which must happen before the next freeze.
   */
  DirtySegment freeze() {
    if (isFrozen()) {
      throw new IllegalStateException("a segment is frozen already");
    }
    DirtySegment segment =
        new DirtySegment(buffer, firstByte, bufferBytes, frozenFrom, head, dirtyCount);
    activeFrom = head;
    dirtyCount = 0;
    BitSet empty = frozenPrefixes;
    frozenPrefixes = activePrefixes;
    activePrefixes = empty;
    return segment;
  }

  /** Releases the frozen segment, if there is one. The segment must have been written back. */
  void release() {
    frozenFrom = activeFrom;
    frozenPrefixes.clear();
    if (!overflow.isEmpty()) {
      overflow.values().removeIf(position -> position < frozenFrom);
    }
  }

  void clear() {
    Arrays.fill(index, firstCell, firstCell + cells, 0);
    Arrays.fill(chains, 0);
    overflow.clear();
    activePrefixes.clear();
    frozenPrefixes.clear();
    activeFrom = frozenFrom = head;
    dirtyCount = 0;
  }

  /**
   * Iterates over all dirty records, and some clean ones, in {@code [from, to)} in key order.
   * Deleted keys have the value {@link KvEngine#ABSENT}. The buffer must not change meanwhile.
   */
  Iterator<Map.Entry<byte[], byte[]>> dirtyRecords(byte[] from, byte @Nullable [] to) {
    return new SortedIterator(from, to);
  }

  private void append(byte[] key, long hash, byte[] value, int capacity, boolean isDirty) {
    int size = CacheRecord.size(key.length, capacity);
    int offset = offset(head);
    if (head - lapStart + size > bufferBytes) {
      CacheRecord.writeWrapMarker(buffer, offset);
      lapStart += bufferBytes; // records do not wrap around
      head = lapStart;
      offset = firstByte;
    }
    if (head + size - frozenFrom > bufferBytes) {
      throw new IllegalStateException("unwritten records would be overwritten");
    }
    int prefix = CacheRecord.prefix(key);
    int chain = prefix & (chains.length - 1);
    CacheRecord.write(buffer, offset, key, value, capacity, isDirty, chains[chain]);
    chains[chain] = head;
    activePrefixes.set(prefix);
    updateIndex(key, hash, head);
    head += size;
    lapStart += head - lapStart >= bufferBytes ? bufferBytes : 0;
  }

  private long locate(byte[] key, long hash) {
    int cell = find(key, hash);
    if (cell >= 0) {
      return position(cell);
    }
    if (overflow.isEmpty()) {
      return NOT_FOUND;
    }
    Long position = overflow.get(key);
    return position == null ? NOT_FOUND : position;
  }

  private int find(byte[] key, long hash) {
    int bucket = bucket(hash);
    long tag = tag(hash);
    for (int cell = bucket; cell < bucket + WAYS; cell++) {
      if ((index[cell] & TAG_MASK) == tag
          && position(cell) >= head - bufferBytes
          && CacheRecord.hasKey(buffer, offset(position(cell)), key)) {
        return cell;
      }
    }
    return -1;
  }

  private void updateIndex(byte[] key, long hash, long position) {
    int cell = find(key, hash);
    if (cell < 0) {
      if (!overflow.isEmpty() && overflow.replace(key, position) != null) {
        return;
      }
      cell = oldest(bucket(hash));
      long oldest = position(cell);
      if (oldest >= frozenFrom) {
        overflow.put(CacheRecord.key(buffer, offset(oldest)), oldest);
      }
    }
    index[cell] = position << TAG_BITS | tag(hash);
  }

  private int oldest(int bucket) {
    int oldest = bucket;
    for (int cell = bucket + 1; cell < bucket + WAYS; cell++) {
      if (index[cell] < index[oldest]) {
        oldest = cell;
      }
    }
    return oldest;
  }

  private int bucket(long hash) {
    return firstCell + ((int) hash & (cells - WAYS));
  }

  private static long tag(long hash) {
    return hash >>> -TAG_BITS;
  }

  private long position(int cell) {
    return index[cell] >>> TAG_BITS;
  }

  /** Returns the array offset of the head, or of a position that is still in the buffer. */
  private int offset(long position) {
    return firstByte + (int) (position - lapStart + (position < lapStart ? bufferBytes : 0));
  }

  private long activeBytes() {
    return head - activeFrom;
  }

  /**
   * Iterates over the existing key prefixes, and orders the records of each in a heap. A record is
   * copied only when it is next, because a large collection can fill a segment with one prefix, and
   * most scans stop after a few records.
   */
  private final class SortedIterator implements Iterator<Map.Entry<byte[], byte[]>> {
    private final byte[] from;
    private final byte @Nullable [] to;

    /** The positions of the current prefix's remaining records, including replaced ones. */
    private final Queue<Long> positions =
        new PriorityQueue<>(
            (left, right) -> CacheRecord.compareKeys(buffer, offset(left), offset(right)));

    private Map.@Nullable Entry<byte[], byte[]> next;
    private int nextPrefix;

    SortedIterator(byte[] from, byte @Nullable [] to) {
      this.from = from;
      this.to = to;
      nextPrefix = CacheRecord.prefix(from);
      next = findNext();
    }

    @Override
    public boolean hasNext() {
      return next != null;
    }

    @Override
    public Map.Entry<byte[], byte[]> next() {
      Map.Entry<byte[], byte[]> record = next;
      if (record == null) {
        throw new NoSuchElementException();
      }
      next = findNext();
      return record;
    }

    private Map.@Nullable Entry<byte[], byte[]> findNext() {
      while (!positions.isEmpty() || collectNextPrefix()) {
        long position = positions.remove();
        byte[] key = CacheRecord.key(buffer, offset(position));
        if (locate(key, XXH3.hashBytesToLong(key)) == position) {
          return new SimpleImmutableEntry<>(key, CacheRecord.value(buffer, offset(position)));
        }
      }
      return null;
    }

    /** Returns false if no further prefix has a record in the range. */
    private boolean collectNextPrefix() {
      while (positions.isEmpty()) {
        int active = activePrefixes.nextSetBit(nextPrefix);
        int frozen = frozenPrefixes.nextSetBit(nextPrefix);
        int prefix = active < 0 || (frozen >= 0 && frozen < active) ? frozen : active;
        if (prefix < 0 || (to != null && prefix > CacheRecord.prefix(to))) {
          return false;
        }
        collect(prefix);
        nextPrefix = prefix + 1;
      }
      return true;
    }

    private void collect(int prefix) {
      long position = chains[prefix & (chains.length - 1)];
      while (position >= frozenFrom) {
        int offset = offset(position);
        if (CacheRecord.prefix(buffer, offset) == prefix
            && CacheRecord.compareKey(buffer, offset, from) >= 0
            && (to == null || CacheRecord.compareKey(buffer, offset, to) < 0)) {
          positions.add(position);
        }
        position = CacheRecord.previous(buffer, offset);
      }
    }
  }
}
