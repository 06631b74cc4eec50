package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.RouterEnvironment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Holds clean-up steps back until the next request to their group, so that both share a Raft round.
 * The steps are sent first, because that request may need the keys that they unlock. Another
 * thread's request may still overtake them, and is then retried. Thread-safe.
 */
final class Piggyback {
  private final RouterEnvironment.Timer timer;
  private final AtomicReference<@Nullable CompletableFuture<Void>> next = new AtomicReference<>();

  Piggyback(RouterEnvironment.Timer timer) {
    this.timer = timer;
  }

  /** Completes before the next request, or once the first step has waited {@code maxWaitNanos}. */
  CompletableFuture<Void> awaitRequest(long maxWaitNanos) {
    CompletableFuture<Void> created = new CompletableFuture<>();
    CompletableFuture<Void> existing = next.compareAndExchange(null, created);
    if (existing != null) {
      return existing;
    }
    var unused = created.thenRun(timer.after(maxWaitNanos, this::flush)::cancel);
    return created;
  }

  void flush() {
    CompletableFuture<Void> due = next.get();
    if (due != null && next.compareAndSet(due, null)) {
      due.complete(null);
    }
  }
}
