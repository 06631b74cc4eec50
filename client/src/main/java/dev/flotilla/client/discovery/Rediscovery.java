package dev.flotilla.client.discovery;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.Router;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the cluster's layout from the seed addresses again while a {@link Router} cannot reach a
 * group. All nodes may have restarted at new addresses, in which case no known address can report
 * the change.
 */
public final class Rediscovery {
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Router router;
  private final Supplier<CompletableFuture<Layout>> search;
  private final RouterEnvironment.Timer timer;
  private final AtomicBoolean busy = new AtomicBoolean();

  private Rediscovery(
      Router router, Supplier<CompletableFuture<Layout>> search, RouterEnvironment.Timer timer) {
    this.router = router;
    this.search = search;
    this.timer = timer;
  }

  /** {@code search} discovers the router's cluster, like {@link Discovery#findOnce}. */
  public static void attach(
      Router router, Supplier<CompletableFuture<Layout>> search, RouterEnvironment.Timer timer) {
    router.setUnreachableAction(new Rediscovery(router, search, timer)::scheduleSearch);
  }

  private void scheduleSearch() {
    if (busy.compareAndSet(false, true)) {
      timer.after(
          0,
          () -> {
            var unused =
                CompletableFuture.completedFuture(search)
                    .thenCompose(Supplier::get)
                    .whenComplete(this::onResult);
          });
    }
  }

  private void onResult(@Nullable Layout found, @Nullable Throwable failure) {
    timer.after(PAUSE_NANOS, () -> busy.set(false));
    if (found != null) {
      router.setFailureCause("");
      router.onRediscovered(found);
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof DiscoveryException refusal && refusal.isOtherCluster()) {
        // The seed addresses lead to a different cluster, whose keys, revisions and leases are
        // unrelated. The router keeps its layout, and appends this cause to its "no leader" errors.
        router.setFailureCause(refusal.getMessage() + "; connect again to use that cluster");
      }
    }
  }
}
