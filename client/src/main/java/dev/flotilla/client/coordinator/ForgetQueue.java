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
  /** The batching delay, well below the time after which the lock resolver takes over. */
  static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The limit on queued and in-flight decisions together. */
  static final int MAX_DECISIONS = 65_536;

  private final LockCleanup lockCleanup;
  private final RouterEnvironment.Timer timer;

  // Guarded by this.
  private final List<Attempt> waiting = new ArrayList<>();
  private int count;

  ForgetQueue(LockCleanup lockCleanup, RouterEnvironment.Timer timer) {
    this.lockCleanup = lockCleanup;
    this.timer = timer;
  }

  /** Queues the decision of an attempt (one try of a transaction) for deletion. */
  void add(Attempt attempt) {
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
      timer.after(
          DELAY_NANOS,
          () -> {
            var unused = flush();
          });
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
