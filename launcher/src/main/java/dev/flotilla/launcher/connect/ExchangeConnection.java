package dev.flotilla.launcher.connect;

import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.exchange.BalancerService;
import dev.flotilla.client.exchange.Balancers;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.transfer.cluster.StoreConnection;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a balancer's batched RPC endpoint, {@code /v1/exchange}, for requests that the
 * public client API does not expose. It is opened on first use, and is thread-safe.
 */
public final class ExchangeConnection implements StoreConnection, AutoCloseable {
  private record Resources(
      Balancers balancers, ThreadTimer timer, ExecutorService loop, BalancerService service) {}

  private final Supplier<Balancers> balancersFactory;
  private final CallOptions options;
  private @Nullable Resources resources;
  private KvAnswer.@Nullable Failed connectFailure;

  ExchangeConnection(Supplier<Balancers> balancersFactory, Duration timeout) {
    this.balancersFactory = balancersFactory;
    this.options = new CallOptions(timeout.toNanos(), null);
  }

  /** Sends a request. The future completes normally, at the latest shortly after the timeout. */
  @Override
  public synchronized CompletableFuture<KvAnswer> send(KvRequest request) {
    BalancerService service = service();
    return connectFailure == null
        ? service.execute(request, options)
        : CompletableFuture.completedFuture(connectFailure);
  }

  /** Returns the current position in the keys' change stream, from which a watch can start. */
  public synchronized WatchPosition position(KeyInterval keys) throws IOException {
    BalancerService service = service();
    CompletableFuture<WatchPosition> position = new CompletableFuture<>();
    KvAnswer.Failed failure =
        connectFailure != null
            ? connectFailure
            : service
                .currentWatchPosition(
                    keys,
                    /* afterLocks= */ false,
                    options,
                    current -> {
                      position.complete(current);
                      return Optional.<KvAnswer.Failed>empty();
                    },
                    Optional::of)
                .join()
                .orElse(null);
    if (failure != null) {
      throw new IOException("this cluster's changes cannot be watched: " + failure.message());
    }
    return position.join();
  }

  /**
   * Watches a key range for changes, which are reported by key name only. Returns an action that
   * cancels the watch. For {@code awaited}, see {@link KeyWatch#reportAt}.
   */
  public synchronized Runnable watch(
      KeyInterval keys, WatchPosition from, WatchPosition awaited, KeyWatch.Listener listener) {
    return service().watchNames(keys, from, awaited, listener)::close;
  }

  /** Returns false: writes that are sent together are not combined into one log entry. */
  @Override
  public boolean batchesWrites() {
    return false;
  }

  @Override
  public synchronized int groupOfSlot(int slot) {
    BalancerService service = service();
    return connectFailure == null ? service.slots().groupOf(slot) : 0;
  }

  private BalancerService service() {
    if (resources == null) {
      resources = connect();
      // The first request fetches the layout.
      connectFailure = resources.service.fetchLayout(options).join().orElse(null);
    }
    return resources.service;
  }

  private Resources connect() {
    Balancers balancers = balancersFactory.get();
    ThreadTimer timer = new ThreadTimer("flotilla-exchange-timer");
    ExecutorService loop =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("flotilla-exchange").factory());
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    return new Resources(
        balancers,
        timer,
        loop,
        new BalancerService(balancers, new TaskLoop(loop, environment), RouterEvents.NONE));
  }

  @Override
  public synchronized void close() {
    if (resources != null) {
      resources.balancers.close();
      resources.timer.close();
      resources.loop.shutdownNow();
    }
  }
}
