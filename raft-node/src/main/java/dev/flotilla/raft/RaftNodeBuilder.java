package dev.flotilla.raft;

import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.raft.apply.SavedStateMachine;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.env.SystemStreams;
import dev.flotilla.raft.fsm.SimpleStateMachine;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.raft.transport.GrpcTransport;
import dev.flotilla.raft.transport.NodeServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds a node on a real disk and network, with defaults for all options. */
public final class RaftNodeBuilder {
  private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

  private record Group(int id, Supplier<SimpleStateMachine> stateMachine) {}

  private final int node;
  private final NodeAddress address;
  private final SortedMap<Integer, String> addresses;
  private final Path directory;
  private final List<Group> groups = new ArrayList<>();
  private boolean bootstrap;
  private String clusterId = "raft";
  private RaftOptions raft = RaftOptions.DEFAULT;
  private FatalHandler fatal =
      (exitCode, reason, cause) ->
          log.error("the node has stopped, restart the process: {}", reason, cause);

  RaftNodeBuilder(int node, Map<Integer, String> addresses, Path directory) {
    String own = addresses.get(node);
    if (own == null) {
      throw new IllegalArgumentException("no address for node " + node + " in " + addresses);
    }
    this.address = NodeAddress.parse(own);
    this.node = node;
    this.addresses = new TreeMap<>(addresses);
    this.directory = directory;
  }

  /** Hosts a replica of a group whose first members are all nodes of the cluster. */
  public RaftNodeBuilder group(int id, Supplier<SimpleStateMachine> stateMachine) {
    groups.add(new Group(id, stateMachine));
    return this;
  }

  /**
   * Creates the groups. Use it for the first start only: a node that lost its disk must not create
   * them again beside the nodes that still have the data (H50).
   */
  public RaftNodeBuilder bootstrap() {
    bootstrap = true;
    return this;
  }

  /** Nodes of other clusters are refused. */
  public RaftNodeBuilder clusterId(String id) {
    clusterId = id;
    return this;
  }

  public RaftNodeBuilder options(RaftOptions options) {
    raft = options;
    return this;
  }

  /**
   * Replaces the default handler, which logs the failure. The node refuses all requests afterwards.
   */
  public RaftNodeBuilder onFatal(FatalHandler handler) {
    fatal = handler;
    return this;
  }

  /**
   * Recovers the node and serves at its address.
   *
   * @throws IOException when the folder is in use, damaged or belongs to another node, or the port
   *     is taken
   */
  public RaftNode start() throws IOException {
    Deque<AutoCloseable> resources = new ArrayDeque<>();
    try {
      resources.push(DirectoryLock.acquire(directory));
      NioDisk disk = new NioDisk(directory);
      RandomStreams random = new SystemStreams();
      long incarnation =
          NodeIdentityFile.openOrCreate(
                  disk, clusterId, node, random.stream("identity"), NodeRecovery.DATA_FOLDERS)
              .identity()
              .incarnation();
      Network network = new Network(1);
      resources.push(network);
      GrpcTransport transport = new GrpcTransport(node, incarnation, clusterId, network);
      RaftNode started =
          RaftNode.start(
              new NodeOptions(
                  node,
                  "n" + node,
                  clusterId,
                  addresses,
                  raft,
                  WalOptions.DEFAULT,
                  SnapshotExchange.Options.DEFAULT,
                  NodeOptions.Limits.DEFAULT),
              new NodeEnvironment(new SystemClock(), disk, transport, random),
              groups.stream().map(group -> spec(group, disk)).toList(),
              fatal);
      resources.push(started);
      resources.push(
          NodeServer.start(
              address,
              () -> ClusterLayout.newBuilder().setClusterId(clusterId).build(),
              transport,
              started.handler(),
              network,
              false));
      started.owns(resources);
      return started;
    } catch (IOException | RuntimeException e) {
      RaftNode.closeAll(resources);
      throw e;
    }
  }

  private ReplicaSpec spec(Group group, NioDisk disk) {
    return new ReplicaSpec(
        group.id(),
        "g" + group.id(),
        Membership.ofVoters(addresses.keySet()),
        bootstrap,
        ReplicaSpec.DEFAULT_MAX_COMMAND_BYTES,
        folder -> new SavedStateMachine(disk, folder, group.stateMachine().get()));
  }
}
