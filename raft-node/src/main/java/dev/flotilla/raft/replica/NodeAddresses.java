package dev.flotilla.raft.replica;

import dev.flotilla.raft.NodeOptions;
import java.util.Map;
import java.util.TreeMap;

/**
 * Resolves the addresses of other nodes. The local configuration takes precedence, then the address
 * that a node has registered in the cluster metadata, and then the address in the Raft membership,
 * which dates from when the node was added. Confined to the node's event loop thread.
 */
public final class NodeAddresses {
  private final NodeOptions options;
  private Map<Integer, String> registered = Map.of();

  NodeAddresses(NodeOptions options) {
    this.options = options;
  }

  public void setRegistered(Map<Integer, String> addresses) {
    registered = addresses;
  }

  /** Returns a node's address. {@code advertised} is the membership's, and may be empty. */
  public String resolve(int node, String advertised) {
    return options.addressOf(node, registered.getOrDefault(node, advertised));
  }

  public Map<Integer, String> all() {
    Map<Integer, String> all = new TreeMap<>(registered);
    all.putAll(options.addresses());
    return all;
  }
}
