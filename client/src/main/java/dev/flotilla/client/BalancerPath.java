package dev.flotilla.client;

import dev.flotilla.client.discovery.Discovery;
import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.exchange.BalancerService;
import dev.flotilla.client.exchange.Balancers;
import dev.flotilla.client.exchange.RemoteWatch;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ClusterPath} that sends each request through a balancer, which enforces the caller's
 * permissions and limits. The same connection serves the sharded keys and the keyspaces.
 */
record BalancerPath(Balancers balancers, BalancerService service) implements ClusterPath {

  /**
   * Connects to the balancers and logs in.
   *
   * @throws IllegalArgumentException if none of the addresses is a balancer's, and no node would
   *     accept the connection
   * @throws NotAppliedException if no balancer of the cluster accepts the client
   */
  static BalancerPath open(
      ConnectionSettings settings,
      @Nullable Credentials credentials,
      Network network,
      TaskLoop loop,
      RouterEvents events)
      throws ExecutionException, InterruptedException {
    SSLContext tls =
        credentials == null ? trustOnlyContext(settings.authorities()) : credentials.sslContext();
    Balancers balancers =
        new Balancers(
            addresses(settings, credentials, network, loop),
            tls,
            settings.token(),
            loop.environment().random());
    BalancerPath path = new BalancerPath(balancers, new BalancerService(balancers, loop, events));
    try {
      path.logIn(settings);
      return path;
    } catch (ExecutionException | InterruptedException | RuntimeException e) {
      path.close();
      throw e;
    }
  }

  /**
   * Returns the configured addresses or, if all are those of nodes, the balancers that they know.
   */
  private static List<String> addresses(
      ConnectionSettings settings,
      @Nullable Credentials credentials,
      Network network,
      TaskLoop loop)
      throws ExecutionException, InterruptedException {
    List<String> named = settings.addresses();
    if (named.stream().anyMatch(address -> address.contains("://"))
        || !settings.mayCallNodes(credentials)) {
      return named;
    }
    try (LayoutSources nodes = new LayoutSources(named, network, credentials)) {
      // A loopback address of another machine would lead the token to some other server here.
      boolean isLocal = named.stream().allMatch(node -> isLoopback(NodeAddress.parse(node).host()));
      List<String> found =
          Discovery.findBalancers(
                  nodes.all(), settings.clusterId(), settings.timeout(), loop.environment())
              .get()
              .stream()
              .filter(url -> isLocal || !isLoopback(URI.create(url).getHost()))
              .toList();
      return found.isEmpty() ? named : found;
    }
  }

  private static boolean isLoopback(@Nullable String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static @Nullable SSLContext trustOnlyContext(@Nullable Path authorities) {
    try {
      return authorities == null ? null : Pem.clientContext(authorities);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void logIn(ConnectionSettings settings) throws ExecutionException, InterruptedException {
    // The first request authenticates, and fetches the layout.
    KvAnswer.Failed failed =
        service.fetchLayout(new CallOptions(settings.timeout().toNanos(), null)).get().orElse(null);
    if (failed != null) {
      throw new NotAppliedException(
          Outcome.Reason.of(failed.code()),
          failed.code().retryable()
              ? "no cluster was found within %d ms. %s"
                  .formatted(settings.timeout().toMillis(), failed.message())
              : failed.message(),
          Outcome.Code.of(failed.code()));
    }
    String actualClusterId = service.layout().clusterId();
    if (settings.clusterId() != null && !settings.clusterId().equals(actualClusterId)) {
      throw new NotAppliedException(
          Outcome.Reason.UNAVAILABLE,
          "the balancer belongs to cluster '%s', not to '%s'"
              .formatted(actualClusterId, settings.clusterId()));
    }
  }

  @Override
  public KvService shardedKeys() {
    return service;
  }

  @Override
  public MvccService keyspaces() {
    return service;
  }

  @Override
  public CompletableFuture<KvAnswer> read(KvRequest.Read get, CallOptions options) {
    return service.execute(get, options);
  }

  @Override
  public CompletableFuture<KvAnswer> page(KvRequest.Scan scan, CallOptions options) {
    return service.execute(scan, options);
  }

  @Override
  public CompletableFuture<Boolean> refreshGroups(CallOptions options) {
    return service.fetchLayout(options).thenApply(Optional::isEmpty);
  }

  @Override
  public CompletableFuture<Outcome<WatchPosition>> currentWatchPosition(
      KeyInterval range, boolean afterLocks, CallOptions options) {
    return service.currentWatchPosition(
        range, afterLocks, options, Outcome.Applied::new, KeyResults::notApplied);
  }

  @Override
  public CompletableFuture<Optional<KvAnswer.Failed>> authorizeDeletion(
      KeyInterval prefix, CallOptions options) {
    return service.authorizeDeletion(prefix, options);
  }

  @Override
  public OpenWatch watch(
      KeyInterval range,
      WatchPosition from,
      @Nullable WatchPosition awaited,
      boolean namesOnly,
      KeyWatch.Listener listener) {
    RemoteWatch watch = service.watch(range, from, awaited, namesOnly, listener);
    return new OpenWatch(watch::resume, watch::close);
  }

  @Override
  public void close() {
    balancers.close();
  }
}
