package dev.flotilla.client.meta;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.LevelSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reads the level from {@code meta} on demand, because a {@link MetaFollower} may be seconds
 * behind. Callers share one read, so refused requests are no load on {@code meta}.
 */
final class MetaLevel implements LevelSource {
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Supplier<CompletableFuture<Boolean>> read;
  private final RouterEnvironment.Timer timer;
  private volatile boolean known;

  // Guarded by this.
  private CompletableFuture<Void> refresh = CompletableFuture.allOf();

  /**
   * @param read passes the stored level to the router, and says whether there is one
   */
  MetaLevel(Supplier<CompletableFuture<Boolean>> read, RouterEnvironment.Timer timer) {
    this.read = read;
    this.timer = timer;
  }

  /** The router has a whole layout. If that has no level, the cluster is one of release 0.1. */
  void layoutLearned() {
    if (!known) {
      known = true;
      current().complete(null);
    }
  }

  private synchronized CompletableFuture<Void> current() {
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
    RouterEnvironment.Cancellable limit = timer.after(LIMIT_NANOS, () -> started.complete(null));
    var unused =
        read.get()
            .exceptionally(failure -> false)
            .thenAccept(isStored -> {
              if (isStored || known) {
                limit.cancel();
                started.complete(null);
              }
            });
    return started;
  }
}
