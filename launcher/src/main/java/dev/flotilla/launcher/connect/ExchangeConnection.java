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
import dev.flotilla.proto.level.Levels;
import dev.flotilla.range.KeyInterval;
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
 * Sends requests that the public client has no words for, through the balancer. It connects at the
 * first one. Thread-safe.
 */
public final class ExchangeConnection implements StoreConnection, AutoCloseable {
  private record Open(
      Balancers balancers, ThreadTimer timer, ExecutorService loop, BalancerService service) {}

  private final Supplier<Balancers> address;
  private final CallOptions options;
  private @Nullable Open open;
  private KvAnswer.@Nullable Failed refusal;

  ExchangeConnection(Supplier<Balancers> address, Duration timeout) {
    this.address = address;
    this.options = new CallOptions(timeout.toNanos(), null);
  }

  /** Completes normally, by the timeout or shortly after. */
  @Override
  public synchronized CompletableFuture<KvAnswer> send(KvRequest request) {
    BalancerService service = service();
    return refusal == null
        ? service.execute(request, options)
        : CompletableFuture.completedFuture(refusal);
  }

  /** The cluster's. If the balancer does not tell it, every request fails with the reason. */
  public synchronized int level() {
    BalancerService service = service();
    return refusal == null ? service.layout().level() : Levels.NEWEST;
  }

  /** Where a watch of these sharded keys would begin now. */
  public synchronized WatchPosition position(KeyInterval keys) throws IOException {
    BalancerService service = service();
    CompletableFuture<WatchPosition> position = new CompletableFuture<>();
    KvAnswer.Failed failure =
        refusal != null
            ? refusal
            : service
                .position(
                    keys,
                    options,
                    now -> {
                      position.complete(now);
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
   * Watches the names of sharded keys, and returns what ends the watch.
   *
   * @param awaited see {@link KeyWatch#reportAt}
   */
  public synchronized Runnable watch(
      KeyInterval keys, WatchPosition from, WatchPosition awaited, KeyWatch.Listener listener) {
    return service().watchNames(keys, from, awaited, listener)::close;
  }

  /** Returns whether a watch also reports a change of only a key's expiry. */
  public synchronized boolean watchesExpiry() {
    return service().watchesExpiry();
  }

  @Override
  public boolean combinesWrites() {
    return false;
  }

  @Override
  public synchronized int groupOfSlot(int slot) {
    BalancerService service = service();
    return refusal == null ? service.slots().groupOf(slot) : 0;
  }

  private BalancerService service() {
    if (open == null) {
      open = connect();
      refusal = open.service.describe(options).join().orElse(null);
    }
    return open.service;
  }

  private Open connect() {
    Balancers balancers = address.get();
    ThreadTimer timer = new ThreadTimer("flotilla-exchange-timer");
    ExecutorService loop =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("flotilla-exchange").factory());
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    return new Open(
        balancers,
        timer,
        loop,
        new BalancerService(balancers, new TaskLoop(loop, environment), RouterEvents.NONE));
  }

  @Override
  public synchronized void close() {
    if (open != null) {
      open.balancers.close();
      open.timer.close();
      open.loop.shutdownNow();
    }
  }
}
