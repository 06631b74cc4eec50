package dev.flotilla.control.move;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Backoff;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Future-based helpers for sleeping, backoff and asynchronous loops, on an injected timer. */
final class Timers {
  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final RouterEnvironment environment;

  Timers(RouterEnvironment environment) {
    this.environment = environment;
  }

  long nanoTime() {
    return environment.ticker().nanoTime();
  }

  RouterEnvironment.Cancellable after(long nanos, Runnable task) {
    return environment.timer().after(nanos, task);
  }

  CompletableFuture<@Nullable Void> sleep(long nanos) {
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    if (nanos <= 0) {
      done.complete(null);
    } else {
      after(nanos, () -> done.complete(null));
    }
    return done;
  }

  /**
   * Returns a delay that doubles with each failure, up to the limit. Jitter keeps competing
   * processes from retrying in lockstep.
   */
  long backoffNanos(int failures, long maxNanos) {
    return Backoff.jittered(FIRST_BACKOFF_NANOS, maxNanos, failures, environment.random());
  }

  /** Repeats the step until it yields true or fails, in constant memory. */
  static CompletableFuture<@Nullable Void> repeatUntilDone(
      Supplier<CompletableFuture<Boolean>> step) {
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    repeat(step, done);
    return done;
  }

  private static void repeat(
      Supplier<CompletableFuture<Boolean>> step, CompletableFuture<@Nullable Void> done) {
    var _ =
        CompletableFuture.completedFuture(step)
            .thenCompose(Supplier::get)
            .whenComplete((finished, failure) -> {
              if (failure != null) {
                done.completeExceptionally(failure);
              } else if (finished) {
                done.complete(null);
              } else {
                repeat(step, done);
              }
            });
  }
}
