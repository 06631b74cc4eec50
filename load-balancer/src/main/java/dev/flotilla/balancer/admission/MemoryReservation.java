package dev.flotilla.balancer.admission;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The bytes that one admitted request has reserved in a {@link MemoryBudget}. This class is
 * thread-safe, because a caller may disconnect while its operation still waits for memory.
 */
public final class MemoryReservation {
  private final MemoryBudget budget;

  /** The account of the user or anonymous address to which the bytes are charged. */
  private final Usage caller;

  // Guarded by this.
  private long heldBytes;
  private boolean closed;

  MemoryReservation(MemoryBudget budget, Usage caller) {
    this.budget = budget;
    this.caller = caller;
  }

  /**
   * Reserves more bytes without waiting. Returns false if the budget is exhausted or this
   * reservation is closed.
   */
  public boolean tryAdd(long bytes) {
    return budget.tryReserve(caller, bytes) && acceptGranted(bytes);
  }

  /** Reserves more bytes, even if the budget is exhausted. */
  void forceAdd(long bytes) {
    budget.forceReserve(caller, bytes);
    var _ = acceptGranted(bytes);
  }

  /**
   * Reserves more bytes, waiting up to the timeout. The future reports whether they were reserved.
   */
  CompletableFuture<Boolean> add(long bytes, long timeoutNanos) {
    return budget
        .reserve(caller, bytes)
        .completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS)
        .thenApply(reserved -> reserved && acceptGranted(bytes));
  }

  /**
   * Adds bytes that the budget has granted. If this reservation is closed, releases them instead
   * and returns false.
   */
  boolean acceptGranted(long bytes) {
    synchronized (this) {
      if (!closed) {
        heldBytes += bytes;
        return true;
      }
    }
    budget.release(caller, bytes);
    return false;
  }

  /** Releases the given number of bytes, or all held bytes if those are fewer. */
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
