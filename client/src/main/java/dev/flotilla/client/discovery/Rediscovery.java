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
 * Asks the configured addresses for the layout again while a router cannot reach a group. The nodes
 * may have come back at other addresses, and then none of the known ones can say so.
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

  /**
   * @param search like {@link Discovery#askOnce}, for the router's cluster
   */
  public static void attach(
      Router router, Supplier<CompletableFuture<Layout>> search, RouterEnvironment.Timer timer) {
    router.whileUnreachable(new Rediscovery(router, search, timer)::searchSoon);
  }

  private void searchSoon() {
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
      router.explainFailures("");
      router.rediscovered(found);
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof DiscoveryException refusal && refusal.isOtherCluster()) {
        // Its keys, revisions and leases are not those that the program has seen.
        router.explainFailures(refusal.getMessage() + "; connect again to use that cluster");
      }
    }
  }
}
