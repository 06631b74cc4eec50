package dev.flotilla.balancer.gate;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The bytes that one permit holds of a {@link MemoryBudget}. Thread-safe: a caller may disconnect
 * while its operation still waits for memory.
 */
public final class Reservation {
  private final MemoryBudget budget;
  private final Usage caller;

  // Guarded by this.
  private long heldBytes;
  private boolean closed;

  Reservation(MemoryBudget budget, Usage caller) {
    this.budget = budget;
    this.caller = caller;
  }

  /** Reserves more without waiting; false when there is no room, or the permit is closed. */
  public boolean tryAdd(long bytes) {
    return budget.tryReserve(caller, bytes) && keep(bytes);
  }

  /** Takes more, whatever the limits. */
  void overdraw(long bytes) {
    budget.overdraw(caller, bytes);
    var _ = keep(bytes);
  }

  /** Waits for more until the timeout. Completes with whether it was reserved. */
  CompletableFuture<Boolean> add(long bytes, long timeoutNanos) {
    return budget
        .reserve(caller, bytes)
        .completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS)
        .thenApply(reserved -> reserved && keep(bytes));
  }

  /** Takes over bytes that the budget has granted. After the close, gives them back instead. */
  boolean keep(long bytes) {
    synchronized (this) {
      if (!closed) {
        heldBytes += bytes;
        return true;
      }
    }
    budget.release(caller, bytes);
    return false;
  }

  /** Releases at most what is still held. */
  public void release(long bytes) {
    long released;
    synchronized (this) {
      released = Math.min(bytes, heldBytes);
      heldBytes -= released;
    }
    if (released > 0) {
      budget.release(caller, released);
    }
  }

  synchronized long heldBytes() {
    return heldBytes;
  }

  void close() {
    synchronized (this) {
      closed = true;
    }
    release(Long.MAX_VALUE);
  }
}
