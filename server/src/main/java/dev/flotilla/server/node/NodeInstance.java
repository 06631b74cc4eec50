package dev.flotilla.server.node;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.assembly.RaftNode;
import dev.flotilla.raft.env.DirectoryInUseException;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.env.SystemStreams;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.replica.Seeds;
import dev.flotilla.raft.transport.GrpcTransport;
import dev.flotilla.raft.transport.NodeServer;
import dev.flotilla.raft.transport.SecretCheck;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.server.Version;
import dev.flotilla.server.backup.NodeBackups;
import dev.flotilla.server.backup.RecoveryService;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.server.layout.LayoutFile;
import dev.flotilla.server.layout.LayoutTracker;
import dev.flotilla.server.layout.MetaRules;
import dev.flotilla.server.upgrade.NodeDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node running in this JVM. This class locks the node's data directory, and starts and stops its
 * replicas, control plane components, gRPC server and HTTP server.
 */
public final class NodeInstance {
  private static final Logger LOG = LoggerFactory.getLogger(NodeInstance.class);

  private final ClusterConfig.Node self;

  private final DirectoryLock lock;
  private final RaftNode node;
  private final Closeable compactionPacing;
  private final Closeable cacheResizes;
  private final RestoreService restore;
  private final NodeHealthSource health;
  private final NodeBackups backups;
  private final RecoveryService recovery;
  private final NodeServer server;
  private final NodeHttp http;
  private final LayoutTracker layoutTracker;
  private final ControlPlane control;
  private final @Nullable Credentials credentials;

  /**
   * Recovers the node from its data directory and starts serving.
   *
   * @param config the cluster's configuration, which must include this node
   * @param chaos whether faults such as partitions can be injected through the HTTP port
   * @throws ServerException if the data directory is damaged or belongs to another node, or the
   *     cluster has removed the node
   */
  public NodeInstance(
      ClusterConfig config,
      ClusterConfig.Node self,
      NodeResources shared,
      boolean chaos,
      FatalHandler fatal)
      throws IOException {
    this.self = self;
    try (CleanupStack cleanup = new CleanupStack()) {
      credentials = ProcessCredentials.load(config, self.name());
      if (credentials != null) {
        cleanup.add(credentials);
      }
      Network network =
          shared.network().with(credentials).withSecret(ProcessCredentials.secret(config));
      lock = cleanup.add(lock(self));
      PrivateDirectory.tightenNodeFiles(self.directory());
      NioDisk disk = new NioDisk(self.directory());
      RandomStreams random = new SystemStreams();
      NodeDirectory directory =
          NodeDirectory.open(config, self, disk, network, random, shared.engines());
      GrpcTransport transport =
          new GrpcTransport(
              self.id(),
              directory.incarnation(),
              config.clusterId(),
              network,
              directory.level(),
              shared.memory());
      NodeChaos faults =
          chaos ? new NodeChaos(new PartitionableTransport(transport), new MoveBreakpoint()) : null;
      Optional<ClusterState> stored = LayoutFile.read(self.directory());
      stored.ifPresent(state -> requireNotRemoved(state, self, directory));
      layoutTracker = cleanup.add(new LayoutTracker(config, self.name(), disk, stored));
      stored.ifPresent(
          state -> transport.refuseRemovedNodes(RemovalCheck.removedIncarnations(state)));
      SecretCheck secrets = new SecretCheck(network, NodeAddress.parse(self.grpcAddress()));
      SecretPolicy secretPolicy =
          new SecretPolicy(network, secrets, stored, directory.level().format());
      CompletableFuture<Boolean> removedLater = checkRemovalWithPeers(directory, network);
      StateMachines stateMachines = new StateMachines(self.id(), config.tuning(), shared, disk);
      HostedGroups groups = new HostedGroups(config, self, directory.incarnation(), stateMachines);
      List<ReplicaSpec> replicas = groups.startupReplicas(layoutTracker);
      NodeEnvironment env =
          new NodeEnvironment(
              new SystemClock(),
              disk,
              faults == null ? transport : faults.transport(),
              random,
              shared.memory(),
              directory.level()::level);
      try {
        node =
            cleanup.add(
                RaftNode.start(options(config, self, replicas.size()), env, replicas, fatal));
      } catch (IOException | UncheckedIOException | StateStorageException e) {
        throw NodeDirectory.startupFailure(self, e);
      }
      compactionPacing = cleanup.add(shared.engines().obey(node.budget()::diskShare));
      // Asking for the state hashes wakes the apply threads of idle groups, which then resize.
      cacheResizes =
          cleanup.add(
              shared
                  .caches()
                  .onResizeDue(() -> {
                    var _ = node.handler().status(/* stateHash= */ true);
                  }));
      // A restore starts a new generation, to which a node may switch only while it has no data.
      directory.level().allowGenerationChangeWhile(node::isEmpty);
      restore =
          cleanup.add(
              new RestoreService(
                  new Seeds(disk, self.id()),
                  node,
                  directory.level(),
                  seed -> groups.specFor(seed, layoutTracker.current())));
      health =
          cleanup.add(
              new NodeHealthSource(self, layoutTracker, node.metrics(), stateMachines, network));
      long reserveBytes = config.tuning().limits().diskReserveBytes();
      backups =
          cleanup.add(
              new NodeBackups(
                  node.handler(), env, node.budget(), reserveBytes, layoutTracker::state));
      recovery = cleanup.add(new RecoveryService(node, disk, layoutTracker::state));
      server =
          cleanup.add(
              NodeServer.start(
                  new NodeAddress(self.grpc().listen().host(), self.grpc().listen().port()),
                  () -> layoutTracker.current().message(),
                  transport,
                  node.handler(),
                  network,
                  config.adminFromAnywhere(),
                  secrets,
                  new MetaRules(layoutTracker.current().config().meta().id(), layoutTracker::state),
                  health,
                  new LoadAggregatorService(config.clusterId(), health.loadAggregator()),
                  backups.sourceService(),
                  backups.cutsService(),
                  recovery,
                  restore));
      SecurityMeters security = new SecurityMeters(config, credentials);
      MoveMeters slotMigrationMeters = new MoveMeters();
      PlacementMeters placementMeters =
          new PlacementMeters(node.handler(), System::currentTimeMillis);
      LockResolverAdapter lockResolver = new LockResolverAdapter(node.handler(), stateMachines);
      NodeMeters meters =
          new NodeMeters(
              layoutTracker::current,
              self,
              node.metrics(),
              node.budget(),
              stateMachines,
              server,
              network,
              transport::memoryAccounts,
              security,
              health,
              placementMeters,
              slotMigrationMeters,
              lockResolver);
      ProcessMeters.initialize();
      // The readiness probe asks the leaders through the control plane. The HTTP server starts
      // first, so a probe may arrive before the control plane exists.
      CompletableFuture<ControlPlane> controlStarted = new CompletableFuture<>();
      CatchUpCheck catchUp =
          new CatchUpCheck(id ->
              controlStarted.isDone()
                  ? controlStarted.join().statusOf(id)
                  : CompletableFuture.completedFuture(Optional.empty()));
      http =
          cleanup.add(
              new NodeHttp(
                  layoutTracker::current,
                  self,
                  node.handler(),
                  catchUp,
                  meters::scrape,
                  faults,
                  new NodeHttpAccess(config, credentials, network.secret(), secrets::mode)));
      control =
          cleanup.add(
              new ControlPlane(
                  config,
                  self,
                  directory,
                  node,
                  groups,
                  layoutTracker,
                  secretPolicy,
                  network,
                  transport,
                  faults == null ? UnaryOperator.identity() : faults.slotMigrations()::wrap,
                  slotMigrationMeters,
                  placementMeters));
      var _ =
          removedLater.thenRun(
              () -> stopRequested().complete(Registration.removedReason(self.name())));
      control.connectBackups(backups);
      control.startLockResolver(lockResolver);
      controlStarted.complete(control);
      node.events().follow(new AuditLog(self.name()).andThen(control));
      node.events()
          .add(
              NodeEvent.newBuilder()
                  .setKind(EventKind.EVENT_KIND_STARTED)
                  .setSubject(Version.text())
                  .setText(describeConfiguration(config, self, replicas)));
      cleanup.clear();
      LOG.info(
          "event=node-started node={} grpc={} http={} directory={}",
          self.name(),
          self.grpc().listen(),
          self.http().listen(),
          self.directory());
    }
  }

  /** Describes the effective settings, for the audit log. */
  private static String describeConfiguration(
      ClusterConfig config, ClusterConfig.Node self, List<ReplicaSpec> replicas) {
    Tuning tuning = config.tuning();
    return ("%s runs %s for %s, bootstrap=%s, heartbeat %d ms, elections after %d to %d ms,"
            + " log of at most %d bytes")
        .formatted(
            self.name(),
            Version.text(),
            replicas.stream().map(ReplicaSpec::name).collect(Collectors.joining(" ")),
            config.bootstrap(),
            tuning.timings().heartbeat().toMillis(),
            tuning.timings().electionTimeoutMin().toMillis(),
            tuning.timings().electionTimeoutMax().toMillis(),
            tuning.limits().walBytes());
  }

  private static DirectoryLock lock(ClusterConfig.Node self) throws IOException {
    try {
      return DirectoryLock.acquire(self.directory());
    } catch (DirectoryInUseException e) {
      throw new ServerException(
          Reason.OTHER,
          "%s is already running: pid %s holds %s."
              .formatted(self.name(), e.holderPid(), self.directory()),
          "Stop that one first.",
          e);
    }
  }

  private static void requireNotRemoved(
      ClusterState state, ClusterConfig.Node self, NodeDirectory directory) {
    NodeSpec record =
        FileLayout.nodeSpec(self).toBuilder().setIncarnation(directory.incarnation()).build();
    if (Registration.isRemoved(state, record)) {
      throw removedException(self);
    }
  }

  private static ServerException removedException(ClusterConfig.Node self) {
    return new ServerException(
        Reason.CONFIGURATION,
        Registration.removedReason(self.name()).message(),
        "Its groups have moved to other nodes. With an empty folder in place of %s it joins as a new node."
            .formatted(self.directory()));
  }

  /**
   * Queries other nodes to check that the cluster has not removed this one. Must be called before
   * any replica runs, because removed nodes that come back could form a majority of a group's old
   * membership and serve stale data.
   *
   * @return a future that completes if a late response reports the removal
   * @throws ServerException if a timely response reports the removal
   */
  private CompletableFuture<Boolean> checkRemovalWithPeers(
      NodeDirectory directory, Network network) {
    ClusterConfig currentConfig = layoutTracker.current().config();
    Map<Integer, String> others = new TreeMap<>(currentConfig.grpcAddresses());
    others.remove(self.id());
    CompletableFuture<Boolean> removed =
        new RemovalCheck(currentConfig.clusterId(), self.id(), directory.incarnation())
            .queryPeers(layoutTracker.state().isEmpty() ? List.of() : others.values(), network);
    if (removed.isDone()) {
      throw removedException(self);
    }
    return removed;
  }

  private static NodeOptions options(ClusterConfig config, ClusterConfig.Node self, int replicas) {
    Tuning tuning = config.tuning();
    long heapBytes = ProcessSize.current().heapBytes();
    return new NodeOptions(
        self.id(),
        self.name(),
        config.clusterId(),
        config.grpcAddresses(),
        QuiescencePolicy.apply(tuning.raft(heapBytes), replicas),
        tuning.wal(),
        tuning.snapshots(),
        tuning.nodeLimits(heapBytes),
        ProcessSize.current().applyThreads());
  }

  /**
   * Returns a future that completes when the cluster has removed or rejected the node. The caller
   * must then stop the node.
   */
  public CompletableFuture<NodeStopReason> stopRequested() {
    return control.stopRequested();
  }

  /** Transfers leaderships, completes the requests in flight, flushes and stops. */
  public void shutdown(long timeoutMillis) throws IOException {
    LOG.info("event=node-stopping node={}", self.name());
    String text = self.name() + " transfers its leaderships, flushes and stops";
    node.events().publish(EventKind.EVENT_KIND_STOPPING, text);
    http.close();
    control.close();
    health.close();
    layoutTracker.close();
    restore.close();
    compactionPacing.close();
    cacheResizes.close();
    node.shutdown(timeoutMillis);
    server.close();
    backups.close();
    recovery.close();
    if (credentials != null) {
      credentials.close();
    }
    lock.close();
    LOG.info("event=node-stopped node={}", self.name());
  }
}
