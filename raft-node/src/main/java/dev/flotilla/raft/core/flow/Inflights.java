package dev.flotilla.raft.core;

/**
 * The appends sent to one follower and not yet acknowledged. Their number and bytes are limited, so
 * that a slow follower is not overloaded (thesis 10.2.2).
 *
 * <p>Each append records the heartbeat round that was current when it was sent. Messages between
 * two nodes keep their order, and a follower answers in order. So when a LATER round is answered
 * and the append is not, the append or its answer was lost.
 *
 * <p>Invariant: {@code bytes} is the sum over the window; last indexes ascend.
 */
final class Inflights {
  private final int maxAppends;
  private final long maxBytes;
  private long[] lastIndexes = new long[8];
  private long[] rounds = new long[8];
  private int[] sizes = new int[8];
  private int head;
  private int count;
  private long bytes;

  Inflights(int maxAppends, long maxBytes) {
    this.maxAppends = maxAppends;
    this.maxBytes = maxBytes;
  }

  boolean isFull() {
    return count == maxAppends || bytes >= maxBytes;
  }

  int count() {
    return count;
  }

  void sent(long lastIndex, int appendBytes, long round) {
    if (isFull()) {
      throw new IllegalStateException("append sent beyond a full window");
    }
    if (count == sizes.length) {
      grow();
    }
    int position = (head + count) & (sizes.length - 1);
    lastIndexes[position] = lastIndex;
    sizes[position] = appendBytes;
    rounds[position] = round;
    count++;
    bytes += appendBytes;
  }

  /** Removes every append that ends at or before {@code matchIndex}. */
  void acknowledged(long matchIndex) {
    while (count > 0 && lastIndexes[head] <= matchIndex) {
      bytes -= sizes[head];
      head = (head + 1) & (sizes.length - 1);
      count--;
    }
  }

  /** Whether an append that was sent before {@code round} is still unanswered. */
  boolean hasOlderThan(long round) {
    return count > 0 && rounds[head] < round;
  }

  void clear() {
    head = 0;
    count = 0;
    bytes = 0;
  }

  private void grow() {
    int capacity = sizes.length;
    long[] biggerIndexes = new long[2 * capacity];
    long[] biggerRounds = new long[2 * capacity];
    int[] biggerSizes = new int[2 * capacity];
    for (int i = 0; i < count; i++) {
      int position = (head + i) & (capacity - 1);
      biggerIndexes[i] = lastIndexes[position];
      biggerRounds[i] = rounds[position];
      biggerSizes[i] = sizes[position];
    }
    lastIndexes = biggerIndexes;
    rounds = biggerRounds;
    sizes = biggerSizes;
    head = 0;
  }
}
