package dev.flotilla.raft;

import dev.flotilla.net.NodeAddress;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.fsm.SimpleStateMachine;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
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

  private final int node;
  private final SortedMap<Integer, String> addresses;
  private final Path directory;
  private final List<NodeProvider.SimpleGroup> groups = new ArrayList<>();
  private boolean bootstrap;
  private String clusterId = "raft";
  private RaftOptions raft = RaftOptions.DEFAULT;
  private FatalHandler fatal =
      (exitCode, reason, cause) ->
          log.error("the node has stopped, restart the process: {}", reason, cause);

  RaftNodeBuilder(int node, Map<Integer, String> addresses, Path directory) {
    String ownAddress = addresses.get(node);
    if (ownAddress == null) {
      throw new IllegalArgumentException("no address for node " + node + " in " + addresses);
    }
    NodeAddress.parse(ownAddress); // refuses a malformed address before anything is opened
    this.node = node;
    this.addresses = new TreeMap<>(addresses);
    this.directory = directory;
  }

  /** Adds a replica of a group whose initial members are all nodes of the cluster. */
  public RaftNodeBuilder group(int id, Supplier<SimpleStateMachine> stateMachine) {
    groups.add(new NodeProvider.SimpleGroup(id, stateMachine));
    return this;
  }

  /**
   * Makes the node create its groups. Use this only for the first start: a node that has lost its
   * disk must not create the groups again while other nodes still have their data (H50 in
   * docs/internals/hazards.md).
   */
  public RaftNodeBuilder bootstrap() {
    bootstrap = true;
    return this;
  }

  /** Sets the cluster's id. Nodes with a different id are rejected. */
  public RaftNodeBuilder clusterId(String id) {
    clusterId = id;
    return this;
  }

  public RaftNodeBuilder options(RaftOptions options) {
    raft = options;
    return this;
  }

  /**
   * Sets the handler for fatal failures, after which the node rejects all requests. The default
   * handler logs the failure.
   */
  public RaftNodeBuilder onFatal(FatalHandler handler) {
    fatal = handler;
    return this;
  }

  /**
   * Recovers the node and starts serving at its address.
   *
   * @throws IOException if the data directory is in use, is corrupt or belongs to another node, or
   *     if the port is in use
   */
  public RaftNode start() throws IOException {
    NodeOptions options =
        new NodeOptions(
            node,
            "n" + node,
            clusterId,
            addresses,
            raft,
            WalOptions.DEFAULT,
            SnapshotExchange.Options.DEFAULT,
            NodeOptions.Limits.DEFAULT);
    return new RaftNode(
        options, RaftNode.provider().serve(options, directory, groups, bootstrap, fatal));
  }
}
