package dev.flotilla.client.history;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the events that concurrent reads of a {@link HistoryReader} hold while they collect a
 * revision from several pages. One revision may delete more keys than fit a heap. Thread-safe.
 */
public final class RevisionMemory {
  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  public RevisionMemory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  boolean canEverHold(long bytes) {
    return bytes <= maxBytes;
  }

  boolean tryReserve(long bytes) {
    if (usedBytes.addAndGet(bytes) > maxBytes) {
      release(bytes);
      return false;
    }
    return true;
  }

  void release(long bytes) {
    usedBytes.addAndGet(-bytes);
  }
}
