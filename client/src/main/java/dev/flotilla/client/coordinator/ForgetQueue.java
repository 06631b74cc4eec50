package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.kv.v1.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Garbage-collects the stored decisions of two-phase commits whose locks are all resolved, in
 * batches, so that one {@code Forget} command per group deletes many. Decisions that exceed the
 * capacity or cannot be deleted are left to the lock resolver. Thread-safe.
 */
final class ForgetQueue {
  /** A batch costs every group a Raft round, so it is sent only after such a pause in commits. */
  static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The longest wait, well below the time after which the lock resolver takes over. */
  private static final long MAX_DELAY_NANOS = 5 * DELAY_NANOS;

  /** The limit on queued and in-flight decisions together. */
  static final int MAX_DECISIONS = 65_536;

  private final LockCleanup lockCleanup;
  private final RouterEnvironment.Timer timer;

  // Guarded by this.
  private final List<Attempt> waiting = new ArrayList<>();
  private int count;

  private volatile long lastAddedNanos;

  ForgetQueue(LockCleanup lockCleanup, RouterEnvironment.Timer timer) {
    this.lockCleanup = lockCleanup;
    this.timer = timer;
  }

  /** Queues the decision of an attempt (one try of a transaction) for deletion. */
  void add(Attempt attempt) {
    long now = lockCleanup.router().now();
    lastAddedNanos = now;
    boolean first;
    synchronized (this) {
      if (count == MAX_DECISIONS) {
        return;
      }
      count++;
      first = waiting.isEmpty();
      waiting.add(attempt);
    }
    if (first) {
      flushWhenDue(now + MAX_DELAY_NANOS);
    }
  }

  private void flushWhenDue(long deadlineNanos) {
    long now = lockCleanup.router().now();
    long waitNanos = Math.min(lastAddedNanos + DELAY_NANOS - now, deadlineNanos - now);
    if (waitNanos > 0) {
      timer.after(waitNanos, () -> flushWhenDue(deadlineNanos));
    } else {
      var unused = flush();
    }
  }

  /** Sends the queued deletions. Completes normally once they succeed or are abandoned. */
  CompletableFuture<Void> flush() {
    List<Attempt> batch;
    synchronized (this) {
      batch = List.copyOf(waiting);
      waiting.clear();
    }
    return lockCleanup
        .forget(batch, Coordinator.CLEAN_UP_NANOS)
        .thenRun(() -> onFlushed(batch.size()));
  }

  private synchronized void onFlushed(int decisions) {
    count -= decisions;
  }
}
