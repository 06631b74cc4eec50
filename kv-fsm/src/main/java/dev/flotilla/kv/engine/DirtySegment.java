package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import java.util.Arrays;
import java.util.function.BiConsumer;

/**
 * The dirty records in one segment of a {@link WriteBackCache}'s circular buffer, as a write batch.
 * Each key appears once with its newest value, in key order, which is the cheapest order for the
 * storage engine. Any thread may read the batch as long as that segment of the buffer does not
 * change.
 */
final class DirtySegment implements KvWrites {
  /** Length of the key prefix that is compared as a number. */
  private static final int SORT_PREFIX_BYTES = 5;

  private static final int ORDINAL_BITS = 64 - 8 * SORT_PREFIX_BYTES;
  private static final int ORDINAL_MASK = (1 << ORDINAL_BITS) - 1;

  /** Up to this length, runs of keys with the same prefix use insertion sort. */
  private static final int INSERTION_SORT_THRESHOLD = 24;

  private final byte[] buffer;
  private final int firstByte;
  private final int bufferBytes;
  private final long from;
  private final long to;
  private final int records;

  /**
   * Creates a view of the segment between two positions, which has {@code records} dirty records. A
   * position modulo {@code bufferBytes} is an offset from {@code firstByte}, and {@code to} is
   * exclusive.
   */
  DirtySegment(byte[] buffer, int firstByte, int bufferBytes, long from, long to, int records) {
    this.buffer = buffer;
    this.firstByte = firstByte;
    this.bufferBytes = bufferBytes;
    this.from = from;
    this.to = to;
    this.records = records;
  }

  @Override
  public boolean isEmpty() {
    return records == 0;
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    int[] offsets = offsets();
    long[] order = new long[records];
    for (int i = 0; i < records; i++) {
      // Flips the sign bit, so that signed sorting gives the unsigned order.
      order[i] = (firstBytes(offsets[i]) << ORDINAL_BITS | i) ^ Long.MIN_VALUE;
    }
    Arrays.sort(order);
    for (int begin = 0; begin < records; ) {
      int end = begin + 1;
      while (end < records && order[end] >> ORDINAL_BITS == order[begin] >> ORDINAL_BITS) {
        end++;
      }
      sortRun(order, begin, end, offsets);
      begin = end;
    }
    for (int i = 0; i < records; i++) {
      int offset = offsets[ordinal(order[i])];
      boolean isLast =
          i + 1 == records
              || CacheRecord.compareKeys(buffer, offset, offsets[ordinal(order[i + 1])]) != 0;
      if (isLast) {
        sink.accept(CacheRecord.key(buffer, offset), CacheRecord.value(buffer, offset));
      }
    }
  }

  private int[] offsets() {
    int[] offsets = new int[records];
    int found = 0;
    for (long position = from; position < to; ) {
      int offset = firstByte + (int) (position % bufferBytes);
      if (CacheRecord.isWrapMarker(buffer, offset)) {
        position += firstByte + bufferBytes - offset;
        continue;
      }
      if (CacheRecord.isDirty(buffer, offset)) {
        offsets[found++] = offset;
      }
      position += CacheRecord.size(buffer, offset);
    }
    if (found != records) {
      throw new IllegalStateException(found + " unwritten records instead of " + records);
    }
    return offsets;
  }

  private long firstBytes(int offset) {
    int at = offset + CacheRecord.HEADER_BYTES;
    int length = Math.min(SORT_PREFIX_BYTES, CacheRecord.keyLength(buffer, offset));
    long bytes = 0;
    for (int i = 0; i < SORT_PREFIX_BYTES; i++) {
      bytes = bytes << 8 | (i < length ? buffer[at + i] & 0xFF : 0);
    }
    return bytes;
  }

  /** Sorts by the whole key, then by age, oldest first. */
  private void sortRun(long[] order, int begin, int end, int[] offsets) {
    if (end - begin > INSERTION_SORT_THRESHOLD) {
      Long[] run = new Long[end - begin];
      Arrays.setAll(run, i -> order[begin + i]);
      Arrays.sort(run, (left, right) -> compare(left, right, offsets));
      for (int i = 0; i < run.length; i++) {
        order[begin + i] = run[i];
      }
      return;
    }
    for (int i = begin + 1; i < end; i++) {
      long moving = order[i];
      int to = i;
      while (to > begin && compare(order[to - 1], moving, offsets) > 0) {
        order[to] = order[to - 1];
        to--;
      }
      order[to] = moving;
    }
  }

  private int compare(long left, long right, int[] offsets) {
    int byKey = CacheRecord.compareKeys(buffer, offsets[ordinal(left)], offsets[ordinal(right)]);
    return byKey != 0 ? byKey : Integer.compare(ordinal(left), ordinal(right));
  }

  private static int ordinal(long entry) {
    return (int) entry & ORDINAL_MASK;
  }
}
