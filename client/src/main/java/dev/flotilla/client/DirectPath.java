package dev.flotilla.client;

import dev.flotilla.client.connection.DeletionReporter;
import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.coordinator.Coordinator;
import dev.flotilla.client.discovery.CheckedSource;
import dev.flotilla.client.discovery.Discovery;
import dev.flotilla.client.discovery.LayoutSource;
import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.discovery.Rediscovery;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.Feeds;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.request.ValueReader;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.tls.Credentials;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ClusterPath} that bypasses balancers: its own {@link Router} sends each request to the
 * leader of the key's group. It keeps the layout current by following the metadata group.
 */
final class DirectPath implements ClusterPath {
  /** The options for the requests of open watches, which retry indefinitely after a timeout. */
  private static final CallOptions WATCH_CALL = new CallOptions(TimeUnit.SECONDS.toNanos(5), null);

  /**
   * Workers and caches watch names, and stay correct while that lags. Checking the leader every
   * second would be most of what an idle one costs the nodes.
   */
  private static final CallOptions NAME_WATCH_CALL =
      new CallOptions(TimeUnit.SECONDS.toNanos(20), null, new RareLeaderChecks());

  private record RareLeaderChecks() implements RetryPolicy {
    @Override
    public long pollCheckNanos() {
      return TimeUnit.SECONDS.toNanos(10);
    }
  }

  private final GrpcConnections connections;
  private final Router router;
  private final MergingScan mergingScan;
  private final ValueReader values;
  private final KeyWatches watches;
  private final Feeds nameFeeds;
  private final DeletionReporter deletions;
  private final Optional<MetaFollower> layoutFollower;

  private DirectPath(
      Layout layout,
      Supplier<LayoutSources> sources,
      Network network,
      TaskLoop loop,
      RouterEvents events) {
    RouterEnvironment environment = loop.environment();
    this.connections =
        new GrpcConnections(Map.of(), NodeClient.Options.of(layout.clusterId()), network);
    this.router =
        new Router(
            layout,
            connections,
            environment,
            RouterOptions.defaults().withDefaultTimeout(FlotillaClientBuilder.MAX_TIMEOUT),
            events,
            // The client coordinates its own two-phase commits.
            Coordinator::new);
    this.mergingScan = new MergingScan(router, System::nanoTime, environment.timer());
    this.values = new ValueReader(router, System::nanoTime);
    this.watches =
        new KeyWatches(router, router, new DirectFeeds(router, loop, WATCH_CALL), loop, WATCH_CALL);
    this.nameFeeds = new DirectFeeds(router, loop, NAME_WATCH_CALL, EventFilter.NOTES);
    this.deletions = new DeletionReporter(network, () -> router.layout().memberAddresses());
    // While a group is unreachable, fetch the layout from the configured addresses again.
    Rediscovery.attach(router, () -> rediscover(sources.get(), environment), environment.timer());
    router.warmUp();
    this.layoutFollower = MetaLayout.follow(router, environment);
    layoutFollower.ifPresent(MetaFollower::restWhenUnused);
  }

  /**
   * Discovers the cluster and connects to it.
   *
   * @throws IllegalArgumentException when an address is malformed
   * @throws ExecutionException when no cluster is found
   */
  static DirectPath open(
      ConnectionSettings settings,
      @Nullable Credentials credentials,
      Network network,
      TaskLoop loop,
      RouterEvents events)
      throws ExecutionException, InterruptedException {
    List<String> addresses = settings.addresses();
    Supplier<LayoutSources> sources = () -> new LayoutSources(addresses, network, credentials);
    try (LayoutSources first = sources.get()) {
      List<LayoutSource> usable =
          network.secret() == null && credentials == null
              ? first.all().stream().map(CheckedSource::withoutSecret).toList()
              : first.all();
      Layout layout =
          Discovery.find(usable, settings.clusterId(), settings.timeout(), loop.environment())
              .get();
      return new DirectPath(layout, sources, network, loop, events);
    }
  }

  /**
   * Repeats the discovery and then closes the sources, so that no HTTP client and its threads stay
   * alive between discoveries.
   */
  private CompletableFuture<Layout> rediscover(
      LayoutSources sources, RouterEnvironment environment) {
    return Discovery.findOnce(
            sources.all(), router.layout().clusterId(), environment, router.wanRttNanos())
        .whenComplete((layout, failure) -> sources.close());
  }

  @Override
  public KvService shardedKeys() {
    noteUse();
    return router;
  }

  private void noteUse() {
    layoutFollower.ifPresent(MetaFollower::onUse);
  }

  @Override
  public MvccService keyspaces() {
    noteUse();
    return router;
  }

  @Override
  public CompletableFuture<KvAnswer> read(KvRequest.Read get, CallOptions options) {
    noteUse();
    return values.read(get, options, ValueReader.MemoryQuota.UNLIMITED);
  }

  @Override
  public CompletableFuture<KvAnswer> page(KvRequest.Scan scan, CallOptions options) {
    noteUse();
    return mergingScan.page(scan, options);
  }

  @Override
  public CompletableFuture<Boolean> refreshGroups(CallOptions options) {
    return CompletableFuture.completedFuture(true); // the router tracks group changes
  }

  @Override
  public CompletableFuture<Outcome<WatchPosition>> currentWatchPosition(
      KeyInterval range, boolean afterLocks, CallOptions options) {
    noteUse();
    // Queries every group for its log position, until all responses have the same epoch.
    EpochRound<MvccAnswer> round = watches.queryPositions(options, /* retryFailures= */ false);
    CompletableFuture<Outcome<WatchPosition>> position =
        round
            .result()
            .thenCompose(result -> {
              Outcome<WatchPosition> found = currentWatchPosition(result);
              return afterLocks && found instanceof Outcome.Applied && KeyWatches.hasLocks(result)
                  ? positionAfterLocks(options)
                  : CompletableFuture.completedFuture(found);
            });
    var unused = position.thenRun(round::stop);
    return position;
  }

  private CompletableFuture<Outcome<WatchPosition>> positionAfterLocks(CallOptions options) {
    return watches
        .positionAfterLocks(options.timeoutNanos())
        .thenApply(position ->
            position
                .<Outcome<WatchPosition>>map(Outcome.Applied::new)
                .orElseGet(ClusterPath::positionTimedOut));
  }

  private static Outcome<WatchPosition> currentWatchPosition(EpochRound.Result<MvccAnswer> result) {
    if (result.failure() instanceof KvAnswer.Failed failed) {
      return new Outcome.NotApplied<>(Outcome.Reason.UNAVAILABLE, failed.message());
    }
    return result.answers().size() < result.layout().kvGroups().size()
        ? ClusterPath.positionTimedOut()
        : new Outcome.Applied<>(KeyWatches.positionOf(result));
  }

  @Override
  public CompletableFuture<Optional<KvAnswer.Failed>> authorizeDeletion(
      KeyInterval prefix, CallOptions options) {
    // There is no balancer to check permissions, so this only reports the prefix deletion to the
    // nodes' audit logs, with the time to which a backup can be restored to undo it.
    long atMillis = MassDeletions.restorePoint(System.currentTimeMillis());
    return deletions
        .report(MassDeletions.ofPrefix(prefix).setAtMillis(atMillis).build())
        .completeOnTimeout(null, options.timeoutNanos(), TimeUnit.NANOSECONDS)
        .thenApply(reported -> Optional.empty());
  }

  @Override
  public OpenWatch watch(
      KeyInterval range,
      WatchPosition from,
      @Nullable WatchPosition awaited,
      boolean namesOnly,
      KeyWatch.Listener listener) {
    noteUse();
    KeyWatch watch =
        namesOnly
            ? watches.watch(range, Optional.of(from), nameFeeds, listener)
            : watches.watch(range, Optional.of(from), listener);
    watch.start();
    if (awaited != null) {
      watch.reportAt(awaited);
    }
    return new OpenWatch(watch::resume, watch::close);
  }

  @Override
  public void close() {
    // The closed connections would start a rediscovery on the network that is about to end.
    router.setUnreachableAction(() -> {});
    watches.close();
    // Transactions release their locks in the background. Wait for that, so that a program that
    // exits after a transaction leaves no keys locked.
    router.closeTransactions().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    layoutFollower.ifPresent(MetaFollower::close);
    deletions.close();
    connections.close();
  }
}
