package dev.flotilla.server.node;

import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.cluster.AdminNodeCalls;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.control.driver.NodeAgent;
import dev.flotilla.control.driver.PlacementListener;
import dev.flotilla.control.driver.PlacementOptions;
import dev.flotilla.control.driver.ReplicaPlan;
import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.move.MoveListener;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.move.MoveSettings;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.resolver.LockResolver;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.raft.AdminAudit;
import dev.flotilla.raft.assembly.RaftNode;
import dev.flotilla.raft.transport.GrpcTransport;
import dev.flotilla.server.backup.NodeBackups;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.server.layout.LayoutTracker;
import dev.flotilla.server.layout.MetaBootstrap;
import dev.flotilla.server.upgrade.NodeDirectory;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a node to the metadata group, and watches the cluster state. This class provides the
 * connections and the single shared thread for the {@link NodeAgent}, the {@link LockResolver} and
 * the {@link ClusterDriver}.
 */
final class ControlPlane implements NodeAgent.Node, Consumer<NodeEvent>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ControlPlane.class);
  private static final long STATUS_TIMEOUT_SECONDS = 5;

  private final ClusterConfig clusterFile;

  /** Whether the data directory was migrated from the oldest format, which had no {@code meta}. */
  private final boolean isMigrated;

  private final RaftNode node;

  private final HostedGroups groups;

  private final LayoutTracker layoutTracker;

  private final Network network;
  private final GrpcTransport transport;

  /** Wraps the driver's requests to the groups, so that faults can be injected into them. */
  private final UnaryOperator<GroupCalls> faultInjector;

  private final MoveListener moveListener;
  private final PlacementListener placementListener;
  private final CleanupStack resources = new CleanupStack();
  private final Executor serialExecutor;
  private final RouterEnvironment environment;

  /** Has only a client's privileges, but is left out of the statistics of application traffic. */
  private final Router router;

  private final MetaStore meta;

  private final StateStore store;

  private final NodeCalls nodes;
  private final NodeAgent agent;

  private final Registration registration;

  private final AtomicBoolean hasState = new AtomicBoolean();
  private final AtomicBoolean wakePending = new AtomicBoolean();
  private final CompletableFuture<NodeStopReason> stopRequested = new CompletableFuture<>();

  // Confined to the serial executor's thread.
  private Map<Integer, String> addresses = Map.of();

  /**
   * The driver's separate router, whose commands may do what clients may not, such as assigning
   * slots. Created lazily, because most nodes never lead the metadata group.
   */
  private @Nullable Router driverRouter;

  private @Nullable GrpcConnections driverConnections;
  private @Nullable LockResolver resolver;

  ControlPlane(
      ClusterConfig clusterFile,
      ClusterConfig.Node self,
      NodeDirectory directory,
      RaftNode node,
      HostedGroups groups,
      LayoutTracker layoutTracker,
      SecretPolicy secretPolicy,
      Network network,
      GrpcTransport transport,
      UnaryOperator<GroupCalls> faultInjector,
      MoveListener moveListener,
      PlacementListener placementListener) {
    this.placementListener = placementListener;
    this.moveListener = moveListener;
    this.faultInjector = faultInjector;
    this.clusterFile = clusterFile;
    this.isMigrated = directory.isMigrated();
    this.node = node;
    this.groups = groups;
    this.layoutTracker = layoutTracker;
    this.network = network;
    this.transport = transport;
    ThreadTimer timer = resources.add(new ThreadTimer("meta-timer"));
    environment = new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    GrpcConnections connections =
        resources.add(newConnections(NodeClient.Options.of(clusterFile.clusterId()).forInternal()));
    router = newRouter(connections);
    meta = MetaStore.of(router.groups(), router, environment).orElseThrow();
    store = StateStore.backedBy(meta);
    nodes = new AdminNodeCalls(resources.add(new GrpcClusterAdmin(network)));
    serialExecutor = newSerialExecutor(self.name());
    agent =
        new NodeAgent(this, metaId(), Set.copyOf(self.joins()), store, environment, serialExecutor);
    NodeSpec record =
        FileLayout.nodeSpec(self).toBuilder()
            .setIncarnation(directory.incarnation())
            .setSet(clusterFile.tuning().nodeSet())
            .build();
    registration = new Registration(record, store, nodes, timer, serialExecutor, stopRequested);
    layoutTracker.state().ifPresent(state -> serialExecutor.execute(() -> updatePeers(state)));
    resources.add(
        meta.follow(
            StateKeys.PREFIX,
            new GenerationCheck(
                self.name(),
                directory.level(),
                () -> layoutTracker.state().map(ClusterState::revision).orElse(0L),
                stopRequested::complete,
                layoutTracker.follow(
                    store,
                    state -> {
                      secretPolicy.onState(state);
                      if (!hasState.getAndSet(true)) {
                        confirm(secretPolicy);
                      }
                      directory.recordFeatureLevel(state.featureLevel());
                      serialExecutor.execute(() -> update(state));
                    }))));
    // Also poll the nodes for the layout, because the metadata group may be down or have moved.
    RemovalCheck removal =
        new RemovalCheck(clusterFile.clusterId(), self.id(), directory.incarnation());
    resources.add(
        new LayoutRefresh(
            router,
            clusterFile.grpcAddresses().values(),
            network,
            environment,
            response -> {
              secretPolicy.onPeerLayout(response);
              if (removal.isRemovedIn(response)) {
                stopRequested.complete(Registration.removedReason(self.name()));
              }
            }));
  }

  /** Reads the state linearizably until that succeeds, or the node's timer ends. */
  private void confirm(SecretPolicy policy) {
    if (policy.needsConfirmation()) {
      var _ =
          store
              .read()
              .thenAccept(policy::onCurrentState)
              .whenComplete((_, _) -> meta.retryLater(() -> confirm(policy)));
    }
  }

  /**
   * Creates the single-threaded executor. The unbounded queue stays short, because each task
   * completes a call or a timer that the thread itself started.
   */
  private Executor newSerialExecutor(String name) {
    ThreadPoolExecutor thread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform()
                .daemon()
                .name(name + "-control")
                .uncaughtExceptionHandler(
                    (_, e) -> LOG.error("event=control-failed node={}", name, e))
                .factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    resources.add(thread::shutdown);
    return thread;
  }

  private int metaId() {
    return layoutTracker.current().config().meta().id();
  }

  private GrpcConnections newConnections(NodeClient.Options options) {
    return new GrpcConnections(Map.of(), options, network);
  }

  private Router newRouter(GrpcConnections connections) {
    Router created =
        new Router(
            layoutTracker.current().layout(),
            connections,
            environment,
            RouterOptions.defaults(),
            RouterEvents.NONE);
    updateRouter(created);
    return created;
  }

  private void updateRouter(Router target) {
    CurrentLayout current = layoutTracker.current();
    target.learn(current.layout());
    LayoutRefresh.updateRouter(target, current.message());
  }

  private void update(ClusterState state) {
    for (Router each : driverRouter == null ? List.of(router) : List.of(router, driverRouter)) {
      if (!state.addresses().equals(addresses)) {
        // Without this call, a router would keep its initial node addresses.
        each.onRediscovered(layoutTracker.current().layout());
      }
      updateRouter(each);
    }
    updatePeers(state);
    if (state.featureLevel() < Levels.MINIMUM) {
      return; // Without a state, the agent of meta's leader calls bootstrapClusterState.
    }
    node.budget().setFloorPercent(PlacementSettings.of(state.placement()).backgroundPercent());
    agent.update(state);
    registration.update(state);
  }

  private void updatePeers(ClusterState state) {
    transport.refuseRemovedNodes(RemovalCheck.removedIncarnations(state));
    if (!state.addresses().equals(addresses)) {
      addresses = state.addresses();
      node.setRegisteredAddresses(addresses);
    }
  }

  void connectBackups(NodeBackups backups) {
    resources.add(backups.connect(metaId(), meta, environment, network));
  }

  /** Starts the node's lock resolver, which sends client commands, as a coordinator does. */
  void startLockResolver(LockResolver.Node locks) {
    serialExecutor.execute(() -> {
      resolver =
          new LockResolver(
              locks, new RouterGroupCalls(router), router::layout, environment, serialExecutor);
      resolver.start();
    });
  }

  /** Fetches another node's status, or empty if that node is unknown or does not respond. */
  CompletableFuture<Optional<NodeStatus>> statusOf(int other) {
    return layoutTracker
        .current()
        .config()
        .findNode(other)
        .map(ClusterConfig.Node::grpcAddress)
        .or(() -> layoutTracker.state().map(state -> state.addresses().get(other)))
        .map(address -> nodes.status(other, address))
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
  }

  /** Returns a future that completes when the cluster has removed or rejected this node. */
  CompletableFuture<NodeStopReason> stopRequested() {
    return stopRequested;
  }

  @Override
  public void accept(NodeEvent event) {
    if (NodeAgent.shouldWakeOn(event) && wakePending.compareAndSet(false, true)) {
      serialExecutor.execute(() -> {
        wakePending.set(false);
        agent.wake();
      });
    }
  }

  @Override
  public CompletableFuture<NodeStatus> status() {
    return node.handler()
        .status(/* stateHash= */ false)
        .orTimeout(STATUS_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public Set<Integer> storedGroups() {
    return node.storedGroups();
  }

  @Override
  public CompletableFuture<?> open(ReplicaPlan.Open replica, ClusterState state) {
    return node.openReplica(groups.specFor(replica, state));
  }

  @Override
  public CompletableFuture<?> delete(ReplicaPlan.Delete replica) {
    return node.deleteReplica(replica.group(), replica.incarnation())
        .thenAccept(deleted -> {
          if (deleted) {
            groups.onDeleted(replica.group());
          }
        });
  }

  @Override
  public CompletableFuture<?> transfer(TransferLeadershipRequest request) {
    return AdminAudit.transfer(node.handler(), "planner", request);
  }

  /**
   * Bootstraps the empty metadata group. The node's cached state is preferred to the cluster file,
   * because it is more recent if the group has lost its data. Old data is then raised to the
   * minimum level.
   */
  @Override
  public CompletableFuture<?> bootstrapClusterState() {
    MetaBootstrap bootstrap = new MetaBootstrap(command -> node.propose(metaId(), command));
    return layoutTracker
        .state()
        .map(last ->
            bootstrap.restore(last).thenCompose(written -> raiseOldState().thenApply(_ -> written)))
        .orElseGet(() ->
            isMigrated
                ? bootstrap.bootstrap(
                    FileLayout.initialStateForExistingData(clusterFile), Levels.MINIMUM)
                : pollPeers()
                    .thenCompose(peers ->
                        bootstrap.bootstrap(
                            FileLayout.initialState(clusterFile),
                            MetaBootstrap.commonLevel(peers))))
        .thenAccept(written -> {
          if (written) {
            LOG.info("event=layout-written");
          }
        });
  }

  /** The write is conditional, and the agent repeats the call until it has a state. */
  private CompletableFuture<?> raiseOldState() {
    return store
        .read()
        .thenCompose(state -> {
          if (state.featureLevel() < Levels.MINIMUM) {
            try {
              return store.commit(
                  FileLayout.initialStateForExistingData(clusterFile).raiseToMinimum(state));
            } catch (IllegalArgumentException e) {
              stopRequested.complete(
                  new NodeStopReason(
                      /* removed= */ false,
                      "The data of release 0.1 cannot be upgraded: "
                          + e.getMessage()
                          + ". Put them back as they were."));
            }
          }
          return CompletableFuture.completedFuture(OptionalLong.empty());
        });
  }

  /** Returns the status of those nodes of the cluster file that respond. */
  private CompletableFuture<List<NodeStatus>> pollPeers() {
    List<CompletableFuture<Optional<NodeStatus>>> polls =
        clusterFile.nodes().stream()
            .map(each -> nodes.status(each.id(), each.grpcAddress()))
            .toList();
    return CompletableFuture.allOf(polls.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> polls.stream().flatMap(poll -> poll.join().stream()).toList());
  }

  @Override
  public ClusterDriver newDriver() {
    if (driverRouter == null) {
      GrpcConnections connections =
          newConnections(NodeClient.Options.of(clusterFile.clusterId()).forControl());
      driverConnections = connections;
      driverRouter = newRouter(connections);
    }
    return new ClusterDriver(
        store,
        faultInjector.apply(new RouterGroupCalls(driverRouter)),
        nodes,
        environment,
        serialExecutor,
        new MoveOptions(System::currentTimeMillis, MoveSettings.DEFAULT, moveListener),
        new PlacementOptions(
            clusterFile.tuning().initialPlacement(), HealthSettings.DEFAULT, placementListener));
  }

  @Override
  public void close() {
    serialExecutor.execute(() -> {
      agent.close();
      if (resolver != null) {
        resolver.close();
      }
      if (driverConnections != null) {
        driverConnections.close();
      }
    });
    resources.close();
  }
}
