package dev.flotilla.raft.core;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * A chained checksum for each log index. Each covers its entry and the previous checksum, so equal
 * checksums imply equal log prefixes.
 *
 * <p>Log matching (Raft thesis §3.5) guarantees this for equal index and term. The checksum detects
 * violations caused by bugs, bit flips in memory or forged messages. It does not stop an attacker
 * who computes checksums too.
 *
 * <p>The checksums take four bytes per entry, in memory only. The disk stores the checksum at the
 * log's base (the position just before its first entry); the others are recomputed at startup.
 */
final class LogChain {
  /**
   * Marks an unknown checksum. A replica whose log was corrupted may start a new log at its state
   * machine's applied index, for which it has no checksum. Checksums are then not compared until a
   * leader supplies one.
   */
  static final int UNKNOWN = 0;

  /** The checksum before the first entry. */
  static final int START = 1;

  private static final int HEADER_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES;

  private final CRC32C crc = new CRC32C();
  private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);

  private int[] values = new int[64];

  /** The position of the base's checksum in {@code values}. */
  private int head;

  private int size;
  private long baseIndex;

  LogChain(SnapshotMeta base) {
    reset(base);
  }

  void reset(SnapshotMeta base) {
    head = 0;
    size = 1;
    baseIndex = base.index();
    values[0] = base.logChecksum();
  }

  /** Extends the checksum {@code previous} by one entry's kind, term, timestamp and payload. */
  int extend(int previous, Entry entry) {
    if (previous == UNKNOWN) {
      return UNKNOWN;
    }
    header.clear();
    header.putInt(previous).putInt(entry.kind().ordinal());
    header.putLong(entry.term()).putLong(entry.stampMillis());
    crc.reset();
    crc.update(header.array(), 0, HEADER_BYTES);
    crc.update(entry.payload(), 0, entry.payload().length);
    int value = (int) crc.getValue();
    return value == UNKNOWN ? START : value;
  }

  void append(Entry entry) {
    if (head + size == values.length) {
      ensureCapacity();
    }
    values[head + size] = extend(values[head + size - 1], entry);
    size++;
  }

  /** Returns the checksum at an index between the base and the log's end, inclusive. */
  int at(long index) {
    return values[head + (int) (index - baseIndex)];
  }

  /** Adopts the leader's checksum at the log's end, if it is unknown here. */
  void adoptLastIfUnknown(int value) {
    if (values[head + size - 1] == UNKNOWN) {
      values[head + size - 1] = value;
    }
  }

  /** Removes {@code index}, which is above the base, and everything after it. */
  void truncateFrom(long index) {
    size = (int) (index - baseIndex);
  }

  void compactTo(long index) {
    int dropped = (int) (index - baseIndex);
    head += dropped;
    size -= dropped;
    baseIndex = index;
  }

  private void ensureCapacity() {
    int capacity = size < values.length / 2 ? values.length : 2 * values.length;
    int[] moved = capacity == values.length ? values : Arrays.copyOf(values, capacity);
    System.arraycopy(values, head, moved, 0, size);
    values = moved;
    head = 0;
  }
}
