package dev.flotilla.balancer;

import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.JwtKeys;
import dev.flotilla.balancer.access.JwtOptions;
import dev.flotilla.balancer.access.JwtVerifier;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.cache.CacheLoops;
import dev.flotilla.balancer.cache.CacheMetrics;
import dev.flotilla.balancer.etcd.BalancerList;
import dev.flotilla.balancer.etcd.EtcdServices;
import dev.flotilla.balancer.etcd.server.EtcdServer;
import dev.flotilla.balancer.http.HttpConnections;
import dev.flotilla.balancer.http.WebServer;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.load.LoadMetrics;
import dev.flotilla.balancer.load.QueueMetrics;
import dev.flotilla.balancer.operator.OperatorServices;
import dev.flotilla.balancer.redis.ClassPreloader;
import dev.flotilla.balancer.redis.RedisHost;
import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.balancer.redis.RedisPort;
import dev.flotilla.balancer.trace.BalancerTraces;
import dev.flotilla.balancer.view.ClusterWatch;
import dev.flotilla.balancer.view.QuotaWatch;
import dev.flotilla.balancer.view.TrafficMeter;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.balancer.web.BalancerWeb;
import dev.flotilla.balancer.web.WebServices;
import dev.flotilla.client.connection.DeletionReporter;
import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.coordinator.Coordinator;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.cluster.AdminNodeCalls;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.GrpcHeartbeats;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.health.BalancerHeartbeats;
import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.load.GrpcLoadAggregatorCalls;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.core.metrics.Info;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running balancer. This class wires together the {@link Router}, admission control and the HTTP,
 * etcd and Redis servers, and closes them in reverse order. The components follow the layout and
 * the feature level in the metadata group. A process may run several balancers.
 */
public final class BalancerServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BalancerServer.class);

  /** Shorter than the three seconds after which the dashboard marks its data as stale. */
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration READY_CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final int MAX_READY_CHECKS = 15;

  private final WebServer web;
  private final Deque<Runnable> closers;

  private BalancerServer(WebServer web, Deque<Runnable> closers) {
    this.web = web;
    this.closers = closers;
  }

  /**
   * Binds the ports and starts serving. Does not wait for the nodes: {@code /readyz} reports when
   * every group has a leader.
   *
   * @throws IOException if an address cannot be bound; the message names the address
   */
  public static BalancerServer start(BalancerOptions options) throws IOException {
    Deque<Runnable> closers = new ArrayDeque<>();
    try {
      return start(options, closers);
    } catch (IOException | RuntimeException e) {
      closers.forEach(Runnable::run);
      throw e;
    }
  }

  /** Starts all components, and pushes each resource's close action onto {@code closers}. */
  private static BalancerServer start(BalancerOptions options, Deque<Runnable> closers)
      throws IOException {
    Layout cluster = options.cluster();
    Network network = options.network();
    if (network == null || options.eventLoops() > 1) {
      network =
          new Network(
              options.eventLoops(),
              (int) Math.min(HttpConnections.MAX_CONNECTIONS, Network.maxDescriptors() / 2),
              options.limits().memory().limit(Account.GRPC) / 2);
      closers.push(network::close);
    }
    Credentials credentials = options.http().credentials();
    if (credentials != null) {
      closers.push(credentials::close);
      network = network.with(credentials);
    }
    network = network.withSecret(options.secret());
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    closers.push(registry::close);
    ThreadTimer timer = new ThreadTimer("balancer-timer");
    closers.push(timer::close);
    // Nodes count the requests of applications that bypass the balancers. "Internal" keeps this
    // balancer's requests out of that count.
    GrpcConnections connections =
        new GrpcConnections(
            Map.of(), NodeClient.Options.of(cluster.clusterId()).forInternal(), network);
    closers.push(connections::close);
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    RequestMetrics requestMetrics = new RequestMetrics(registry, Map.of());
    Router router =
        new Router(
            cluster,
            connections,
            environment,
            options.routing().withDefaultTimeout(options.limits().maxTimeout()),
            requestMetrics,
            Coordinator::new);
    // Two-phase commits release their locks after responding, so let them finish first.
    closers.push(
        () -> router.closeTransactions().completeOnTimeout(null, 1, TimeUnit.SECONDS).join());
    LayoutMetrics layoutMetrics = new LayoutMetrics(registry, cluster, router.liveness());
    router.onChange(layout -> {
      requestMetrics.updateGroups(
          layout.groups().stream().collect(Collectors.toMap(GroupView::id, GroupView::name)));
      layoutMetrics.update(layout);
    });
    registerVersion(registry, options.version());
    // Registers the metrics of the process and of its background tasks.
    options.process().bindTo(registry);
    TaskMetrics.register(Tasks.PROCESS, registry.getPrometheusRegistry(), Labels.EMPTY);
    // Discover the leaders and open the streams before the first request arrives.
    router.warmUp();
    MetaLayout.follow(router, environment).ifPresent(follower -> closers.push(follower::close));
    GrpcClusterAdmin admin = new GrpcClusterAdmin(network, Thread::startVirtualThread);
    closers.push(admin::close);
    NodeProtection protection = new NodeProtection(options, router, environment, network, admin);
    closers.push(protection::close);
    // Also poll the nodes for the layout, because the metadata group may be down or have moved.
    List<String> seeds = options.seeds();
    closers.push(
        new LayoutRefresh(router, seeds, network, environment, protection::onLayout)::close);
    // Heartbeats detect which nodes this balancer cannot reach. The reachable nodes pass that list
    // on to the cluster's failure detector.
    GrpcHeartbeats heartbeats = new GrpcHeartbeats(network, protection::describeBalancer);
    closers.push(heartbeats::close);
    BalancerHeartbeats linkMonitor =
        new BalancerHeartbeats(router::layout, heartbeats, environment, HealthSettings.DEFAULT);
    linkMonitor.start();
    AuditTrail audit = createAuditTrail(options, router, network, registry, closers);
    Optional<MetaStore> meta = MetaStore.of(cluster.groups(), router, environment);
    BalancerMembership membership =
        meta.map(store ->
                new BalancerMembership(
                    store,
                    options.self(),
                    () -> router.layout().level(),
                    linkMonitor::reachesMajority,
                    linkMonitor::isHostUnresponsive,
                    environment,
                    System::currentTimeMillis))
            .orElse(null);
    ClusterLoad loadCollector = createLoadCollector(router, meta, network, closers);
    if (membership != null) {
      loadCollector.setRoster(membership::roster);
    }
    LoadMetrics.register(loadCollector, router::layout, registry.getPrometheusRegistry());
    ClusterWatch clusterWatch =
        new ClusterWatch(
            router,
            createMonitor(admin),
            timer,
            System::currentTimeMillis,
            () ->
                new TrafficMeter(
                    registry,
                    router::inFlight,
                    loadCollector.recentLoadSupplier(),
                    System::nanoTime),
            audit::logClusterEvent);
    QuotaWatch quotas = new QuotaWatch(new RouterGroupCalls(router), environment);
    closers.push(quotas::close);
    clusterWatch.setQuotaSource(quotas::statuses);
    clusterWatch.setInstallation(options.installation());
    SiteMetrics.register(registry.getPrometheusRegistry(), clusterWatch::sites);
    SiteMetrics.registerRoundTrips(registry.getPrometheusRegistry(), clusterWatch::roundTrips);
    layoutMetrics.registerMoveGauges(clusterWatch::progress);
    Consumer<ClusterView> health = new HealthMetrics(registry)::update;
    // Clients that connect directly to nodes bypass the balancers, so their request rate comes from
    // the nodes' status.
    clusterWatch.onView(health.andThen(loadCollector::updateDirectClientRate));
    AccessControl access =
        new AccessControl(protection.access(), createJwtVerifier(options.jwt(), closers));
    AdmissionQueue queue =
        new AdmissionQueue(router.liveness(), environment.timer()::after, router::wanRttNanos);
    AdmissionControl admission =
        new AdmissionControl(router, options.limits(), queue, access, audit, registry);
    MemoryPool memory = admission.memory();
    MemoryMetrics.register(memory, network, admission.limitMonitor(), registry);
    List<Executor> loops = new ArrayList<>();
    network.loops().forEach(loops::add);
    IntFunction<String> groupNames =
        id -> router.layout().group(id).map(GroupView::name).orElse("");
    new QueueMetrics(queue, loops, environment.ticker()::nanoTime, groupNames)
        .register(admission.limitMonitor(), registry);
    loadCollector.monitor(admission.limitMonitor().named(options.self().getName()));
    // Each event loop has a separate read cache.
    CacheLoops readCaches =
        new CacheLoops(
            options.eventLoops(),
            network,
            router,
            connections,
            environment,
            memory,
            new CacheMetrics(registry));
    closers.push(readCaches::close);
    router.setReadCaches(readCaches);

    Consumer<MetaCopy> onMetadata =
        copy -> {
          ClusterState.valueLimitOf(copy).ifPresent(admission::updateValueLimit);
          clusterWatch.updateMetadata(copy);
          quotas.updateMetadata(copy);
          protection.updateMetadata(copy);
        };
    meta.map(store -> store.follow(StateKeys.PREFIX, onMetadata))
        .ifPresent(follower -> closers.push(follower::close));
    closers.push(BalancerTraces.start(admission.recorder(), options.version(), groupNames));
    admission.recorder().addListener(loadCollector);
    // Serves clients' key watches from one shared change feed per group.
    KeyFeeds changeFeeds = new KeyFeeds(router, router, environment, network.nextLoop(), memory);
    OperatorServices operator =
        new OperatorServices(
            admin,
            createMonitor(admin),
            clusterWatch,
            loadCollector,
            quotas.usageCollector(),
            router,
            meta.map(store ->
                    new ClusterOperations(
                        StateStore.backedBy(store),
                        new AdminNodeCalls(admin),
                        System::currentTimeMillis))
                .orElse(null),
            membership,
            options.localNodes(),
            options.version(),
            options.grafana(),
            options.http().isInsecure(),
            // The staleness bound of the optional Redis port that serves stale reads.
            options.redis() == null || options.redis().stale() == null
                ? null
                : () -> RedisOptions.maxStalenessMillis(router.wanRttNanos()));
    ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("web").factory());
    closers.push(threads::shutdownNow); // Interrupts requests that are still waiting.
    BalancerWeb application =
        new BalancerWeb(
            new WebServices(router, admission, changeFeeds, operator, registry), threads);
    closers.push(application::close);
    if (options.redis() != null && options.redis().sentinel() != null) {
      // A failover can send all Sentinel clients to a balancer that has never run a Redis command.
      // Load the classes now, so that their first commands need not wait for that.
      ClassPreloader.preloadCommandPath();
    }
    WebServer web =
        WebServer.start(
            options.http(), application.routes(), application, admission, network, registry);
    closers.push(web::close);
    // Fetches checkpoints from the nodes, for etcd's snapshot API.
    ClusterSource checkpointSource = new GrpcClusterSource(cluster.clusterId(), seeds, network);
    closers.push(checkpointSource::close);
    for (EtcdOptions etcd : options.etcd()) {
      // etcd's member list shows the live balancers that serve this group.
      Optional<BalancerList> balancers =
          BalancerList.join(cluster.groups(), router, environment, etcd.group(), etcd.clientUrl());
      balancers.ifPresent(list -> closers.push(list::close));
      EtcdServices services =
          new EtcdServices(
              router,
              etcd.group(),
              cluster.clusterId(),
              etcd.clientUrl(),
              new RoutedCluster(router, clusterWatch, etcd.group(), balancers, checkpointSource),
              access,
              environment,
              network.nextLoop(),
              network,
              memory);
      EtcdServer server =
          EtcdServer.start(
              etcd.http(), services, services.definitions(), admission, network, registry);
      closers.push(server::close);
      // Closed before the server, because watches stay open until they are cancelled.
      closers.push(services::close);
    }
    if (options.redis() != null) {

      RedisHost host =
          new RedisHost(
              router,
              changeFeeds::watch,
              environment,
              admission,
              loadCollector,
              options.version(),
              quotas,
              membership);
      closers.push(RedisPort.start(options.redis(), host, readCaches.all(), registry)::close);
    }
    // Closed before the server, which would otherwise wait for their open streams.
    closers.push(clusterWatch::close);
    closers.push(changeFeeds::close);
    // Starts this balancer's registration. On shutdown, it deregisters before the ports close.
    if (membership != null) {
      closers.push(
          MemberLifecycle.start(membership, clusterWatch, registry.getPrometheusRegistry())::close);
    }
    clusterWatch.start();
    loadCollector.start(options.self().getName(), options.http().host() + ":" + web.port());
    startSpringWhenReady(application, router, timer, MAX_READY_CHECKS);
    log.info(
        "balancer of cluster {} listens on {}:{}, {} groups, ring epoch {}",
        cluster.clusterId(),
        options.http().host(),
        web.port(),
        cluster.groups().size(),
        cluster.slots().epoch());
    return new BalancerServer(web, closers);
  }

  /**
   * Starts the web application's lazily created Spring context shortly after every group has a
   * leader, or once {@code checksLeft} checks have failed, unless a request has already started it.
   * An earlier start would take CPU time from nodes that are starting on the same machine.
   */
  private static void startSpringWhenReady(
      BalancerWeb application, Router router, ThreadTimer timer, int checksLeft) {
    boolean ready = router.groups().stream().allMatch(g -> g.isMeta() || g.leader() != null);
    timer.after(
        READY_CHECK_INTERVAL.toNanos(),
        () -> {
          if (ready || checksLeft == 0) {
            var _ = application.start();
          } else {
            startSpringWhenReady(application, router, timer, checksLeft - 1);
          }
        });
  }

  /** Creates the load collector on a dedicated thread, so that it delays no request timer. */
  private static ClusterLoad createLoadCollector(
      Router router, Optional<MetaStore> meta, Network network, Deque<Runnable> closers) {
    ThreadTimer timer = new ThreadTimer("balancer-load");
    closers.push(timer::close);
    GrpcLoadAggregatorCalls aggregators = new GrpcLoadAggregatorCalls(network);
    closers.push(aggregators::close);
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    ClusterLoad loadCollector =
        new ClusterLoad(
            router, meta.orElse(null), aggregators, environment, InstantSource.system());
    closers.push(loadCollector::close);
    return loadCollector;
  }

  private static AuditTrail createAuditTrail(
      BalancerOptions options,
      Router router,
      Network network,
      PrometheusMeterRegistry registry,
      Deque<Runnable> closers) {
    // Mass deletions also go to the nodes' event logs, so that the record outlives this balancer.
    DeletionReporter reporter =
        new DeletionReporter(network, () -> router.layout().memberAddresses());
    closers.push(reporter::close);
    AuditTrail audit =
        new AuditTrail(
            options.audit(),
            options.auditSink(),
            deletion -> {
              var _ = reporter.report(deletion);
            },
            registry);
    closers.push(audit::close);
    return audit;
  }

  private static @Nullable JwtVerifier createJwtVerifier(
      @Nullable JwtOptions options, Deque<Runnable> closers) throws IOException {
    if (options == null) {
      return null;
    }
    JwtKeys keys = JwtKeys.start(options.keys());
    closers.push(keys::close);
    return new JwtVerifier(options, keys, InstantSource.system());
  }

  /** Creates a poller of the nodes' status that requests no hashes of the replicas' states. */
  private static ClusterMonitor createMonitor(GrpcClusterAdmin admin) {
    return new ClusterMonitor(
        admin, System::currentTimeMillis, STATUS_TIMEOUT, /* includeStateHash= */ false);
  }

  private static void registerVersion(PrometheusMeterRegistry registry, String version) {
    // Micrometer strips the suffix _info from its gauges; a native Prometheus metric keeps it.
    Info.builder()
        .name("flotilla_build_info")
        .help("The running version.")
        .labelNames("version")
        .register(registry.getPrometheusRegistry())
        .setLabelValues(version);
  }

  public int port() {
    return web.port();
  }

  /** Stops accepting requests, waits a limited time for those in flight, and closes. */
  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
