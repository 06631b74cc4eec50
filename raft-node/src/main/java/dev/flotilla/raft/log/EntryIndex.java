package dev.flotilla.raft.log;

import dev.flotilla.raft.core.Entry;
import java.util.Arrays;

/**
 * Maps the index of each of a group's entries to its location in the write-ahead log ({@link
 * LogPointer}) and its payload size, using sixteen bytes per entry in two arrays. Dropping a prefix
 * moves the head; its space is reused when the arrays are full.
 *
 * <p>Invariants: entries {@code firstIndex .. firstIndex + size - 1} are present. An entry's offset
 * is a running total of the payload sizes before it, and {@code endOffset} is that of the next
 * entry.
 */
final class EntryIndex {
  private static final int INITIAL_CAPACITY = 16;

  private long[] locations = new long[INITIAL_CAPACITY];
  private long[] offsets = new long[INITIAL_CAPACITY];
  private int head;
  private int size;
  private long firstIndex;
  private long endOffset;

  EntryIndex(long firstIndex) {
    this.firstIndex = firstIndex;
  }

  boolean isEmpty() {
    return size == 0;
  }

  long lastIndex() {
    return firstIndex + size - 1;
  }

  long location(long index) {
    return locations[position(index)];
  }

  int payloadLength(long index) {
    return (int) (offset(index + 1) - offsets[position(index)]);
  }

  private long offset(long index) {
    return index == lastIndex() + 1 ? endOffset : offsets[position(index)];
  }

  long firstLocation() {
    return location(firstIndex);
  }

  long sizeBytes() {
    return bytesAfter(firstIndex - 1);
  }

  long bytesAfter(long index) {
    long after = Math.clamp(index, firstIndex - 1, lastIndex());
    return endOffset - offset(after + 1) + (lastIndex() - after) * Entry.OVERHEAD_BYTES;
  }

  void append(long location, int payloadLength) {
    if (head + size == locations.length) {
      ensureCapacity();
    }
    locations[head + size] = location;
    offsets[head + size] = endOffset;
    endOffset += payloadLength;
    size++;
  }

  void truncateFrom(long index) {
    while (size > 0 && lastIndex() >= index) {
      size--;
      endOffset = offsets[head + size];
    }
  }

  /** Drops all entries up to and including the index, which must not exceed the last index. */
  void dropThrough(long index) {
    while (firstIndex <= index) {
      head++;
      size--;
      firstIndex++;
    }
  }

  /** Drops everything; the next entry will have this index. */
  void restartAt(long index) {
    locations = new long[INITIAL_CAPACITY];
    offsets = new long[INITIAL_CAPACITY];
    head = 0;
    size = 0;
    firstIndex = index;
  }

  private int position(long index) {
    if (index < firstIndex || index > lastIndex()) {
      throw new IndexOutOfBoundsException(
          "entry " + index + " of " + firstIndex + ".." + lastIndex());
    }
    return head + (int) (index - firstIndex);
  }

  private void ensureCapacity() {
    int capacity = size < locations.length / 2 ? locations.length : locations.length * 2;
    locations = Arrays.copyOfRange(locations, head, head + capacity);
    offsets = Arrays.copyOfRange(offsets, head, head + capacity);
    head = 0;
  }
}
