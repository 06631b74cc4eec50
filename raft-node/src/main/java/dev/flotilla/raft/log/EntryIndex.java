package dev.flotilla.raft.log;

import dev.flotilla.raft.core.Entry;
import java.util.Arrays;

/**
 * Maps the index of each of a group's entries to its location in the write-ahead log ({@link
 * LogPointer}) and its payload size, using twelve bytes per entry in two arrays. Dropping a prefix
 * moves the head; its space is reused when the arrays are full.
 *
 * <p>Invariants: entries {@code firstIndex .. firstIndex + size - 1} are present; {@code
 * payloadBytes} is the sum of their payload sizes.
 */
final class EntryIndex {
  private static final int INITIAL_CAPACITY = 16;

  private long[] locations = new long[INITIAL_CAPACITY];
  private int[] lengths = new int[INITIAL_CAPACITY];
  private int head;
  private int size;
  private long firstIndex;
  private long payloadBytes;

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
    return lengths[position(index)];
  }

  long firstLocation() {
    return location(firstIndex);
  }

  long sizeBytes() {
    return payloadBytes + (long) size * Entry.OVERHEAD_BYTES;
  }

  void append(long location, int payloadLength) {
    if (head + size == locations.length) {
      ensureCapacity();
    }
    locations[head + size] = location;
    lengths[head + size] = payloadLength;
    payloadBytes += payloadLength;
    size++;
  }

  void truncateFrom(long index) {
    while (size > 0 && lastIndex() >= index) {
      size--;
      payloadBytes -= lengths[head + size];
    }
  }

  /** Drops all entries up to and including the index, which must not exceed the last index. */
  void dropThrough(long index) {
    while (firstIndex <= index) {
      payloadBytes -= lengths[head];
      head++;
      size--;
      firstIndex++;
    }
  }

  /** Drops everything; the next entry will have this index. */
  void restartAt(long index) {
    locations = new long[INITIAL_CAPACITY];
    lengths = new int[INITIAL_CAPACITY];
    head = 0;
    size = 0;
    firstIndex = index;
    payloadBytes = 0;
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
    lengths = Arrays.copyOfRange(lengths, head, head + capacity);
    head = 0;
  }
}
