package dev.flotilla.raft.replica;

import dev.flotilla.raft.NodeOptions;
import java.util.Map;
import java.util.TreeMap;

/**
 * The addresses of other nodes. The configuration comes first, then what a node has registered,
 * then the membership, which keeps the address from the time when the node was added. The loop's
 * thread only.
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

  /**
   * @param advertised the address in the membership, may be empty
   */
  public String of(int node, String advertised) {
    return options.addressOf(node, registered.getOrDefault(node, advertised));
  }

  /** The configured and the registered nodes. */
  public Map<Integer, String> all() {
    Map<Integer, String> all = new TreeMap<>(registered);
    all.putAll(options.addresses());
    return all;
  }
}
