package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A ring buffer with the newest entries of the Raft log: those that are about to be sent or
 * applied, and all that are not on disk yet. The entries are contiguous up to the log's end.
 *
 * <p>Invariant: the buffer holds exactly the indexes {@code first .. first + size - 1}; {@code
 * bytes} is the sum of their sizes.
 */
final class UnstableLog {
  private Entry[] buffer = new Entry[64];
  private int head;
  private int size;
  private long first;
  private long bytes;

  UnstableLog(long firstIndex) {
    first = firstIndex;
  }

  /** Returns the index of the oldest cached entry, or of the next entry if the buffer is empty. */
  long first() {
    return first;
  }

  long bytes() {
    return bytes;
  }

  void append(Entry entry) {
    if (entry.index() != first + size) {
      throw new IllegalStateException(
          "entry " + entry.index() + " cached after " + (first + size - 1));
    }
    if (size == buffer.length) {
      grow();
    }
    buffer[(head + size) & (buffer.length - 1)] = entry;
    size++;
    bytes += entry.sizeBytes();
  }

  void truncateFrom(long index) {
    while (size > 0 && first + size > index) {
      int last = (head + size - 1) & (buffer.length - 1);
      bytes -= buffer[last].sizeBytes();
      clear(last);
      size--;
    }
    if (size == 0) {
      first = Math.min(first, index);
    }
  }

  /** Removes the oldest entries until the rest fits, but none above {@code maxIndex}. */
  void evict(long maxBytes, long maxIndex) {
    while (bytes > maxBytes && size > 0 && first <= maxIndex) {
      dropFirst();
    }
  }

  void dropThrough(long index) {
    while (size > 0 && first <= index) {
      dropFirst();
    }
    first = Math.max(first, index + 1);
  }

  void reset(long nextIndex) {
    Arrays.fill(buffer, null);
    head = 0;
    size = 0;
    bytes = 0;
    first = nextIndex;
  }

  Entry get(long index) {
    return buffer[(head + (int) (index - first)) & (buffer.length - 1)];
  }

  /**
   * Returns the entries from {@code from}, which must be cached, to at most {@code to}, limited to
   * {@code maxBytes} but including at least one entry.
   */
  List<Entry> slice(long from, long to, long maxBytes) {
    Entry firstEntry = get(from);
    if (from == to) {
      return List.of(firstEntry);
    }
    List<Entry> slice = new ArrayList<>((int) Math.min(to - from + 1, 64));
    long sliceBytes = firstEntry.sizeBytes();
    slice.add(firstEntry);
    for (long index = from + 1; index <= to; index++) {
      Entry next = get(index);
      sliceBytes += next.sizeBytes();
      if (sliceBytes > maxBytes) {
        break;
      }
      slice.add(next);
    }
    return slice;
  }

  private void dropFirst() {
    bytes -= buffer[head].sizeBytes();
    clear(head);
    head = (head + 1) & (buffer.length - 1);
    size--;
    first++;
  }

  @SuppressWarnings("NullAway") // positions outside head..head+size hold nothing and are never read
  private void clear(int position) {
    buffer[position] = null;
  }

  private void grow() {
    Entry[] bigger = new Entry[2 * buffer.length];
    for (int i = 0; i < size; i++) {
      bigger[i] = buffer[(head + i) & (buffer.length - 1)];
    }
    buffer = bigger;
    head = 0;
  }
}
