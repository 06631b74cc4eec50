package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.kv.v1.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Collects the decisions whose locks are all resolved, so that one command per group deletes many.
 * Those that it has no room for, or cannot deliver, are left to the resolver. Thread-safe.
 */
final class ForgetQueue {
  /** Well below the time after which the resolver takes over. */
  static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Of those that wait and those on their way. */
  static final int MAX_DECISIONS = 65_536;

  private final RoutedLockSteps steps;
  private final RouterEnvironment.Timer timer;

  // Guarded by this.
  private final List<Attempt> waiting = new ArrayList<>();
  private int count;

  ForgetQueue(RoutedLockSteps steps, RouterEnvironment.Timer timer) {
    this.steps = steps;
    this.timer = timer;
  }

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

  /** Sends those that wait. Completes normally, when they are deleted or given up. */
  CompletableFuture<Void> flush() {
    List<Attempt> batch;
    synchronized (this) {
      batch = List.copyOf(waiting);
      waiting.clear();
    }
    return steps.forget(batch, Coordinator.CLEAN_UP_NANOS).thenRun(() -> ended(batch.size()));
  }

  private synchronized void ended(int decisions) {
    count -= decisions;
  }
}
