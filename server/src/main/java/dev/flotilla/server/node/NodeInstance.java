package dev.flotilla.server.node;

import dev.flotilla.server.upgrade.NodeFolder;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.server.Version;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.RaftNode;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.env.DirectoryInUseException;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.env.SystemStreams;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.transport.GrpcTransport;
import dev.flotilla.raft.transport.NodeServer;
import dev.flotilla.tls.Credentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node of the cluster file, running in this JVM: its locked folder, its replicas, its gRPC
 * server and its HTTP server.
 */
public final class NodeInstance {
  private static final Logger LOG = LoggerFactory.getLogger(NodeInstance.class);

  /** With fewer groups, heartbeats are cheap, and they detect failures sooner than keep-alives. */
  private static final int MIN_GROUPS_TO_QUIESCE = 8;

  private final ClusterConfig.Node self;

  private final DirectoryLock lock;
  private final RaftNode node;
  private final NodeServer server;
  private final NodeHttp http;
  private final MetaConnection meta;
  private final LayoutPublisher publisher;
  private final @Nullable Credentials credentials;

  /**
   * Recovers the node and serves.
   *
   * @param chaos whether the node can be cut off from others through its HTTP port
   * @throws ServerException when its disk is damaged or belongs to another node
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
      Network network = shared.network().with(credentials);
      lock = cleanup.add(lock(self));
      NioDisk disk = new NioDisk(self.directory());
      RandomStreams random = new SystemStreams();
      NodeFolder folder = NodeFolder.open(config, self, disk, random, shared.engines());
      GrpcTransport transport =
          new GrpcTransport(
              self.id(), folder.incarnation(), config.clusterId(), network, folder.level());
      CuttableTransport cuttable = chaos ? new CuttableTransport(transport) : null;
      Layout layout = RingSlots.layout(config);
      StateMachines stateMachines = new StateMachines(config, shared, disk);
      List<ClusterConfig.Group> hosted = hostedBy(config, self);
      List<ReplicaSpec> replicas =
          hosted.stream()
              .map(group ->
                  new ReplicaSpec(
                      group.id(),
                      group.name(),
                      initialVoters(group, self),
                      config.bootstrap(),
                      config.tuning().maxCommandBytes(group.kind()),
                      stateMachines.of(group)))
              .toList();
      NodeEnvironment env =
          new NodeEnvironment(
              new SystemClock(), disk, cuttable == null ? transport : cuttable, random);
      try {
        node = cleanup.add(RaftNode.start(options(config, self), env, replicas, fatal));
      } catch (IOException | UncheckedIOException | StateStorageException e) {
        throw NodeFolder.refused(self, e);
      }
      meta = cleanup.add(new MetaConnection(layout, network));
      server =
          cleanup.add(
              NodeServer.start(
                  new NodeAddress(self.grpc().listen().host(), self.grpc().listen().port()),
                  () -> meta.layout().toProto(),
                  transport,
                  node.handler(),
                  network,
                  config.adminFromAnywhere()));
      SecurityMeters security = new SecurityMeters(config, credentials);
      NodeMeters meters =
          new NodeMeters(config, self, node.metrics(), stateMachines, server, network, security);
      ProcessMeters.begin();
      http =
          cleanup.add(
              new NodeHttp(config, self, node.handler(), meters::scrape, cuttable, credentials));
      publisher = cleanup.add(new LayoutPublisher(self.id(), layout, node, meta.store()));
      node.events().follow(new AuditLog(self.name()).andThen(publisher));
      node.events().publish(EventKind.EVENT_KIND_STARTED, configuration(config, self, hosted));
      cleanup.forget();
      LOG.info(
          "event=node-started node={} grpc={} http={} directory={}",
          self.name(),
          self.grpc().listen(),
          self.http().listen(),
          self.directory());
    }
  }

  /** The settings in force, for the audit log. */
  private static String configuration(
      ClusterConfig config, ClusterConfig.Node self, List<ClusterConfig.Group> hosted) {
    Tuning tuning = config.tuning();
    return ("%s runs %s for %s, bootstrap=%s, heartbeat %d ms, elections after %d to %d ms,"
            + " log of at most %d bytes")
        .formatted(
            self.name(),
            Version.text(),
            ClusterConfig.Group.names(hosted, " "),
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

  /**
   * The groups to open: those that the cluster file assigns to the node, and those that it has data
   * of. A member stays in its group even if {@code --join} is missing at a restart.
   */
  static List<ClusterConfig.Group> hostedBy(ClusterConfig config, ClusterConfig.Node self) {
    List<ClusterConfig.Group> named = config.groupsOf(self);
    List<ClusterConfig.Group> hosted = new ArrayList<>();
    for (ClusterConfig.Group group : config.groups()) {
      boolean stored = hasData(group, self);
      if (stored && !named.contains(group)) {
        LOG.info("event=group-hosted-as-before node={} group={}", self.name(), group.name());
      }
      if (stored || named.contains(group)) {
        hosted.add(group);
      }
    }
    return hosted;
  }

  /**
   * The initial members in the cluster file. Empty for a node that joins later: it learns the
   * members from the group.
   */
  private static Membership initialVoters(ClusterConfig.Group group, ClusterConfig.Node self) {
    return group.nodes().contains(self.id())
        ? Membership.ofVoters(new TreeSet<>(group.nodes()))
        : Membership.EMPTY;
  }

  /**
   * The bootstrapped groups in which the node is an initial member but has no data. The node waits
   * for the other members to send the data.
   */
  public static List<ClusterConfig.Group> lostBy(ClusterConfig config, ClusterConfig.Node self) {
    return config.groups().stream()
        .filter(group -> !config.bootstrap() && group.nodes().contains(self.id()))
        .filter(group -> !hasData(group, self))
        .toList();
  }

  private static boolean hasData(ClusterConfig.Group group, ClusterConfig.Node self) {
    return Files.isDirectory(self.directory().resolve("groups/g" + group.id()));
  }

  private static NodeOptions options(ClusterConfig config, ClusterConfig.Node self) {
    Tuning tuning = config.tuning();
    return new NodeOptions(
        self.id(),
        self.name(),
        config.clusterId(),
        config.grpcAddresses(),
        tuning.raft().withQuiesce(config.groupsOf(self).size() >= MIN_GROUPS_TO_QUIESCE),
        tuning.wal(),
        tuning.snapshots(),
        tuning.node());
  }

  /** See {@link RaftNode#bootstrapRequested}. */
  public CompletableFuture<Void> bootstrapRequested() {
    return node.bootstrapRequested();
  }

  /** Transfers leaderships, answers requests in flight, flushes and stops. */
  public void shutdown(long timeoutMillis) throws IOException {
    LOG.info("event=node-stopping node={}", self.name());
    String text = self.name() + " transfers its leaderships, flushes and stops";
    node.events().publish(EventKind.EVENT_KIND_STOPPING, text);
    http.close();
    publisher.close();
    meta.close();
    node.shutdown(timeoutMillis);
    server.close();
    if (credentials != null) {
      credentials.close();
    }
    lock.close();
    LOG.info("event=node-stopped node={}", self.name());
  }
}
