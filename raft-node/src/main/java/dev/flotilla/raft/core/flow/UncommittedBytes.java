package dev.flotilla.raft.core.flow;

/**
 * Counts the bytes of the entries that a leader has appended and not yet seen committed. The count
 * is used for backpressure, because without a quorum the backlog would grow without limit (hazard
 * H52 in docs/internals/hazards.md). Entries of earlier leaders do not count: those leaders limited
 * them.
 *
 * <p>Invariant: {@code sizes} holds the entries {@code first .. first + count - 1}, {@code total}
 * is their sum.
 */
public final class UncommittedBytes {
  private int[] sizes = new int[64];
  private int head;
  private int count;
  private long first;
  private long total;

  public void reset(long nextIndex) {
    head = 0;
    count = 0;
    first = nextIndex;
    total = 0;
  }

  public long total() {
    return total;
  }

  public void onAppended(int bytes) {
    if (count == sizes.length) {
      int[] bigger = new int[2 * count];
      for (int i = 0; i < count; i++) {
        bigger[i] = sizes[(head + i) & (sizes.length - 1)];
      }
      sizes = bigger;
      head = 0;
    }
    sizes[(head + count) & (sizes.length - 1)] = bytes;
    count++;
    total += bytes;
  }

  public void onCommitted(long index) {
    while (count > 0 && first <= index) {
      total -= sizes[head];
      head = (head + 1) & (sizes.length - 1);
      first++;
      count--;
    }
  }
}
