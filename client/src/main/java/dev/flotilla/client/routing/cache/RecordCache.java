package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.ValueType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A log-structured cache of records within a fixed number of bytes, indexed by key hash with one
 * record per hash. Records are appended to a ring of large arrays, allocated on demand, so the
 * garbage collector has almost no work. Eviction is FIFO with reinsertion: when the ring is full,
 * the oldest array is reused, and a record that is read shortly before that is appended again.
 *
 * <p>A record's <i>address</i> is its offset in all bytes ever appended, and is valid until the
 * next {@link #put} or {@link #read}. Its <i>fill number</i> is the sequence number of the leader's
 * response that brought it, so a caller can invalidate all older records by raising {@code
 * minFillNumber}.
 */
final class RecordCache {
  static final long NONE = -1;
  static final int MAX_KEY_BYTES = 4 << 10;
  static final int MAX_VALUE_BYTES = 16 << 10;

  /** The state of a cached record, which determines how it may be used. */
  enum State {
    /** The record is invalid, and only occupies space. */
    DROPPED,
    /** The record was fetched from the leader and has not been invalidated since. */
    FILLED,
    /**
     * The record is what this process has itself written, and may be stale. Only a write may use
     * it, whose commit then validates that the key is unchanged.
     */
    SPECULATIVE,
    /** The record is an empty marker for a value that is too large to cache. */
    TOO_LARGE
  }

  private static final State[] STATES = State.values();

  // The offsets of a CachedRecord's header fields, which its key and value follow.
  private static final int FILL_NUMBER = 0;
  private static final int REVISION = 8;
  private static final int CHANGE_REVISION = 16;
  private static final int EXPIRES_AT = 24;
  private static final int GROUP = 32;
  private static final int CAPACITY = 36;
  private static final int KEY_BYTES = 38;
  private static final int VALUE_BYTES = 40;
  private static final int STATE = 42;
  private static final int TYPE = 43;
  private static final int HAS_PARTS = 44;
  private static final int HEADER_BYTES = 45;

  /** The unit to which record sizes are rounded up, which lets a value grow slightly in place. */
  private static final int ALIGNMENT = 16;

  private static final int SEGMENT_SHIFT = 16;
  private static final int SEGMENT_BYTES = 1 << SEGMENT_SHIFT;
  private static final int MIN_SEGMENTS = 4;

  /** Bounds the cost of deliberately colliding keys, which then only evict each other. */
  private static final int MAX_PROBES = 16;

  private static final int PREFETCHED_BYTES = 256;
  private static final int INITIAL_SLOTS = 256;
  private static final int SLOT_BYTES = 2 * Long.BYTES;

  private final @Nullable ByteBuffer[] segments;
  private final int maxSlots;
  private final byte[] keyBuffer = new byte[MAX_KEY_BYTES];

  /** An open-addressing table of (hash, address) pairs. The address of a never-used slot is 0. */
  private long[] index = new long[2 * INITIAL_SLOTS];

  /** Keeps the compiler from dropping the reads of {@link #prefetch}. */
  @SuppressWarnings("UnusedVariable")
  private long prefetched;

  private int usedSlots;

  /** The number of segments that the ring may fill now. */
  private int maxSegments;

  private int allocatedSegments;

  /** The next address. It begins at the second segment, so that no address is 0. */
  private long head = SEGMENT_BYTES;

  /** The number of the newest segment, and its index in the ring. */
  private long headSegment;

  private int headRingIndex;

  /** The lowest address that has not been overwritten. */
  private long tail = SEGMENT_BYTES;

  /** The address below which records are close to eviction, and are reinserted when read. */
  private long reinsertBelow;

  /** Creates a cache that uses up to a quarter of {@code maxBytes} for its index. */
  RecordCache(long maxBytes) {
    maxSlots = Math.clamp(Long.highestOneBit(maxBytes / 4 / SLOT_BYTES), INITIAL_SLOTS, 1 << 26);
    long ringBytes = maxBytes - (long) maxSlots * SLOT_BYTES;
    segments = new ByteBuffer[Math.clamp(ringBytes / SEGMENT_BYTES, MIN_SEGMENTS, 1 << 20)];
    maxSegments = segments.length;
  }

  /** Changes the size, up to the one given at construction. Shrinking evicts the oldest records. */
  void setLimit(long maxBytes) {
    if ((long) index.length * Long.BYTES > maxBytes / 2 && index.length > 2 * INITIAL_SLOTS) {
      // The index cannot shrink, so all records go with it.
      index = new long[2 * INITIAL_SLOTS];
      usedSlots = 0;
    }
    long ringBytes = maxBytes - (long) index.length * Long.BYTES;
    maxSegments = Math.clamp(ringBytes / SEGMENT_BYTES, MIN_SEGMENTS, segments.length);
    while (allocatedSegments > maxSegments) {
      evictOldestSegment();
    }
  }

  private ByteBuffer evictOldestSegment() {
    ByteBuffer oldest = segment(tail);
    segments[ringIndexOf(tail)] = null;
    allocatedSegments--;
    tail += SEGMENT_BYTES;
    return oldest;
  }

  boolean isEmpty() {
    return usedSlots == 0;
  }

  /** Returns the memory allocated so far. */
  long bytes() {
    return (long) allocatedSegments * SEGMENT_BYTES + (long) index.length * Long.BYTES;
  }

  /**
   * Loads the memory that {@link #find} will need into the CPU caches. The loads are independent,
   * so their cache misses overlap.
   */
  void prefetch(long[] hashes) {
    int mask = index.length - 1;
    long sum = 0;
    for (long hash : hashes) {
      sum += index[2 * (int) hash & mask];
    }
    for (long hash : hashes) {
      long address = find(hash);
      if (address != NONE) {
        byte[] bytes = segment(address).array();
        int at = offset(address);
        for (int line = 0; line < PREFETCHED_BYTES; line += 64) {
          sum += bytes[(at + line) & (SEGMENT_BYTES - 1)];
        }
      }
    }
    prefetched = sum;
  }

  /** Returns the address of the record with this hash, whatever its key, or {@link #NONE}. */
  long find(long hash) {
    int mask = index.length - 1;
    for (int i = 0, at = 2 * (int) hash & mask; i < MAX_PROBES; i++, at = (at + 2) & mask) {
      long address = index[at + 1];
      if (address == 0 || index[at] == hash) {
        return address >= tail ? address : NONE;
      }
    }
    return NONE;
  }

  /**
   * Returns the address of the record of this key and group, or {@link #NONE} if it is missing,
   * dropped or has a lower fill number.
   */
  long find(long hash, ByteString key, int group, long minFillNumber) {
    long address = find(hash);
    if (address == NONE || state(address) == State.DROPPED || fillNumber(address) < minFillNumber) {
      return NONE;
    }
    ByteBuffer segment = segment(address);
    int at = offset(address);
    int size = key.size();
    if (segment.getInt(at + GROUP) != group || segment.getChar(at + KEY_BYTES) != size) {
      return NONE;
    }
    key.copyTo(keyBuffer, 0);
    int from = at + HEADER_BYTES;
    return Arrays.equals(keyBuffer, 0, size, segment.array(), from, from + size) ? address : NONE;
  }

  State state(long address) {
    return STATES[segment(address).get(offset(address) + STATE)];
  }

  long fillNumber(long address) {
    return segment(address).getLong(offset(address) + FILL_NUMBER);
  }

  long changeRevision(long address) {
    return segment(address).getLong(offset(address) + CHANGE_REVISION);
  }

  void drop(long address) {
    segment(address).put(offset(address) + STATE, (byte) State.DROPPED.ordinal());
  }

  /** Returns a copy of the record that {@link #find} has found for this hash and key. */
  CachedRecord read(long address, long hash, ByteString key) {
    ByteBuffer segment = segment(address);
    int at = offset(address);
    CachedRecord record =
        changeRevision(address) == 0
            ? CachedRecord.ABSENT
            : new CachedRecord(
                ValueType.forNumber(segment.get(at + TYPE)),
                ByteString.copyFrom(
                    segment.array(),
                    at + HEADER_BYTES + key.size(),
                    segment.getChar(at + VALUE_BYTES)),
                segment.getLong(at + REVISION),
                segment.getLong(at + CHANGE_REVISION),
                segment.getLong(at + EXPIRES_AT),
                segment.get(at + HAS_PARTS) != 0);
    if (address < reinsertBelow) {
      put(hash, key, segment.getInt(at + GROUP), fillNumber(address), state(address), record);
    }
    return record;
  }

  /** Replaces the record with this hash. If the new record is too large, only drops the old one. */
  void put(
      long hash, ByteString key, int group, long fillNumber, State state, CachedRecord record) {
    ByteString value = record.value();
    long address = find(hash);
    if (key.size() > MAX_KEY_BYTES || value.size() > MAX_VALUE_BYTES) {
      if (address != NONE) {
        drop(address);
      }
      return;
    }
    int bytes = HEADER_BYTES + key.size() + value.size();
    if (address == NONE
        || address < reinsertBelow
        || segment(address).getChar(offset(address) + CAPACITY) < bytes) {
      address = append((bytes + ALIGNMENT - 1) & -ALIGNMENT);
      addToIndex(hash, address);
    }
    ByteBuffer segment = segment(address);
    int at = offset(address);
    segment
        .putLong(at + FILL_NUMBER, fillNumber)
        .putLong(at + REVISION, record.revision())
        .putLong(at + CHANGE_REVISION, record.changeRevision())
        .putLong(at + EXPIRES_AT, record.expiresAtMillis())
        .putInt(at + GROUP, group)
        .putChar(at + KEY_BYTES, (char) key.size())
        .putChar(at + VALUE_BYTES, (char) value.size())
        .put(at + STATE, (byte) state.ordinal())
        .put(at + TYPE, (byte) record.type().getNumber())
        .put(at + HAS_PARTS, (byte) (record.mayHaveParts() ? 1 : 0));
    key.copyTo(segment.array(), at + HEADER_BYTES);
    value.copyTo(segment.array(), at + HEADER_BYTES + key.size());
  }

  private long append(int capacity) {
    if (offset(head) + capacity > SEGMENT_BYTES) {
      head += SEGMENT_BYTES - offset(head);
    }
    if (offset(head) == 0) {
      beginSegment();
    }
    long address = head;
    head += capacity;
    segment(address).putChar(offset(address) + CAPACITY, (char) capacity);
    return address;
  }

  private void beginSegment() {
    ByteBuffer next =
        allocatedSegments == maxSegments
            ? evictOldestSegment()
            : ByteBuffer.allocate(SEGMENT_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    headSegment = head >>> SEGMENT_SHIFT;
    headRingIndex = (int) (headSegment % segments.length);
    segments[headRingIndex] = next;
    allocatedSegments++;
    reinsertBelow = head + SEGMENT_BYTES - (long) maxSegments * SEGMENT_BYTES / 4 * 3;
  }

  /** Adds an index entry. If no probed slot is free, replaces that of the oldest record. */
  private void addToIndex(long hash, long address) {
    if (usedSlots > index.length / 4 && index.length / 2 < maxSlots) {
      grow();
    }
    int mask = index.length - 1;
    int chosen = 2 * (int) hash & mask;
    for (int i = 0, at = chosen; i < MAX_PROBES; i++, at = (at + 2) & mask) {
      if (index[at + 1] == 0 || index[at] == hash) {
        chosen = at;
        break;
      }
      chosen = index[at + 1] < index[chosen + 1] ? at : chosen;
    }
    usedSlots += index[chosen + 1] == 0 ? 1 : 0;
    index[chosen] = hash;
    index[chosen + 1] = address;
  }

  private void grow() {
    long[] old = index;
    index = new long[2 * old.length];
    usedSlots = 0;
    for (int at = 0; at < old.length; at += 2) {
      if (old[at + 1] >= tail) {
        addToIndex(old[at], old[at + 1]);
      }
    }
  }

  private ByteBuffer segment(long address) {
    return Objects.requireNonNull(segments[ringIndexOf(address)]);
  }

  private int ringIndexOf(long address) {
    // Avoids a division, which would cost more than the rest of a read.
    int ringIndex = headRingIndex - (int) ((headSegment - (address >>> SEGMENT_SHIFT)));
    return ringIndex < 0 ? ringIndex + segments.length : ringIndex;
  }

  private static int offset(long address) {
    return (int) address & (SEGMENT_BYTES - 1);
  }
}
