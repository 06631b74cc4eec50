package dev.flotilla.balancer.admission;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * An asynchronous counting semaphore over bytes, with which admission control limits memory in
 * total and per caller. A caller (a user or an anonymous address) is identified by its {@link
 * Usage} object. Thread-safe.
 */
final class MemoryBudget {
  private final long maxBytes;
  private final long maxCallerBytes;

  // Guarded by this.
  private final Set<Waiter> queue = new LinkedHashSet<>();
  private final Map<Usage, Long> callerBytes = new HashMap<>();
  private long usedBytes;

  private record Waiter(Usage caller, long bytes, CompletableFuture<Boolean> granted) {}

  /**
   * Creates a budget.
   *
   * @param minBytes the size of the largest single reservation, which is the lower bound of both
   *     the total and a caller's quota
   */
  MemoryBudget(long maxBytes, long minBytes) {
    this.maxBytes = Math.max(maxBytes, minBytes);
    this.maxCallerBytes = Math.max(this.maxBytes / AdmissionLimits.CALLER_SHARE, minBytes);
  }

  /** Reserves without waiting, and returns false if a limit would be exceeded. */
  synchronized boolean tryReserve(Usage caller, long bytes) {
    if (!fits(caller, bytes)) {
      return false;
    }
    adjustUsage(caller, bytes);
    return true;
  }

  /**
   * Reserves as soon as memory is available. Waiters are served in order, skipping those that do
   * not fit yet.
   *
   * @return completes with true when the bytes are reserved, on the thread that released them.
   *     Complete it with false to stop waiting.
   */
  CompletableFuture<Boolean> reserve(Usage caller, long bytes) {
    synchronized (this) {
      if (!fits(caller, bytes)) {
        Waiter waiting = new Waiter(caller, bytes, new CompletableFuture<>());
        queue.add(waiting);
        return waiting.granted;
      }
      adjustUsage(caller, bytes);
    }
    return CompletableFuture.completedFuture(true);
  }

  /** Accounts for memory that is already in use, even if that exceeds the limits. */
  synchronized void forceReserve(Usage caller, long bytes) {
    adjustUsage(caller, bytes);
  }

  void release(Usage caller, long bytes) {
    List<Waiter> granted = new ArrayList<>();
    synchronized (this) {
      adjustUsage(caller, -bytes);
      for (Iterator<Waiter> all = queue.iterator(); all.hasNext() && usedBytes <= maxBytes; ) {
        Waiter next = all.next();
        if (next.granted.isDone()) {
          all.remove();
        } else if (fits(next.caller, next.bytes)) {
          all.remove();
          adjustUsage(next.caller, next.bytes);
          granted.add(next);
        }
      }
    }
    for (Waiter next : granted) {
      if (!next.granted.complete(true)) {
        release(next.caller, next.bytes); // the waiter has timed out
      }
    }
  }

  private boolean fits(Usage caller, long bytes) {
    return usedBytes + bytes <= maxBytes && usedBytes(caller) + bytes <= maxCallerBytes;
  }

  private void adjustUsage(Usage caller, long bytes) {
    usedBytes += bytes;
    long held = usedBytes(caller) + bytes;
    if (usedBytes < 0 || held < 0) {
      throw new IllegalStateException("more bytes released than reserved");
    }
    callerBytes.compute(caller, (_, _) -> held == 0 ? null : held);
  }

  long maxCallerBytes() {
    return maxCallerBytes;
  }

  synchronized long usedBytes(Usage caller) {
    return callerBytes.getOrDefault(caller, 0L);
  }

  synchronized long usedBytes() {
    return usedBytes;
  }
}
