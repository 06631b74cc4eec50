package dev.flotilla.client.meta;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.LevelSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reads the feature level from the metadata group on demand. The router's copy is updated in the
 * background and may be seconds behind. Any request that needs a higher level than the copy's may
 * trigger a read, so concurrent requests share one, to avoid overloading the metadata group.
 */
final class MetaLevel implements LevelSource {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Supplier<CompletableFuture<Boolean>> read;
  private final RouterEnvironment.Timer timer;
  private volatile boolean known;

  // Guarded by this.
  private CompletableFuture<Void> refresh = CompletableFuture.allOf();

  /** {@code read} passes the stored level to the router, and completes with whether one exists. */
  MetaLevel(Supplier<CompletableFuture<Boolean>> read, RouterEnvironment.Timer timer) {
    this.read = read;
    this.timer = timer;
  }

  /** Marks the level as known, once the router has a complete copy of the routing metadata. */
  void markKnown() {
    if (!known) {
      known = true;
      currentRefresh().complete(null);
    }
  }

  private synchronized CompletableFuture<Void> currentRefresh() {
    return refresh;
  }

  @Override
  public boolean isKnown() {
    return known;
  }

  @Override
  public CompletableFuture<Void> refresh() {
    CompletableFuture<Void> started = new CompletableFuture<>();
    synchronized (this) {
      if (!refresh.isDone()) {
        return refresh;
      }
      refresh = started;
    }
    RouterEnvironment.Cancellable timeout =
        timer.after(TIMEOUT_NANOS, () -> started.complete(null));
    var unused =
        read.get()
            .exceptionally(failure -> false)
            .thenAccept(isStored -> {
              if (isStored || known) {
                timeout.cancel();
                started.complete(null);
              }
            });
    return started;
  }
}
