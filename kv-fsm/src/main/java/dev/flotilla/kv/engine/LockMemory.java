package dev.flotilla.kv.engine;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that the locks of a process's groups take together. Each group has a replicated limit
 * too, but many groups at theirs would not fit a small heap, at a start either. A committed Prepare
 * must lock its keys, so a leader refuses new ones while this memory is full. Thread-safe.
 */
public final class LockMemory {
  /** The heap of a locked key besides its bytes, roughly. */
  private static final int LOCK_BYTES = 256;

  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  public LockMemory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  public boolean isFull() {
    return usedBytes.get() >= maxBytes;
  }

  /** One replica's part, which one thread at a time updates. */
  public final class Share {
    private long bytes;

    public void set(int lockedKeys, long keyBytes) {
      long now = (long) LOCK_BYTES * lockedKeys + keyBytes;
      if (now != bytes) {
        usedBytes.addAndGet(now - bytes);
        bytes = now;
      }
    }
  }
}
