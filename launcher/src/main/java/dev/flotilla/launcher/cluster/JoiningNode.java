package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.config.ClusterConfig.Node;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A node that joins groups of an existing cluster.
 *
 * @param groups names of the groups to join
 * @param grpc empty = the next free port of this machine
 * @param http empty = the next free port of this machine
 */
public record JoiningNode(
    String name, List<String> groups, Optional<HostPort> grpc, Optional<HostPort> http) {
  private static final int MAX_PORTS_TRIED = 1_000;

  /**
   * Adds the node to the directory's cluster file, unless it is there, so that the next start of
   * the cluster starts it too.
   *
   * @return the configuration with the node
   */
  public ClusterConfig enter(DataDirectory directory, Overrides overrides)
      throws IOException, InterruptedException {
    return directory.update(
        overrides,
        stored -> {
          ClusterConfig config = stored.orElseThrow();
          return config.with(joined(config, config.node(name).orElseGet(() -> created(config))));
        });
  }

  /** Adds the groups to the node in memory only, for a cluster file that the user maintains. */
  public ClusterConfig joined(ClusterConfig config) {
    Node node =
        config
            .node(name)
            .orElseThrow(() ->
                CommandFailure.badConfiguration(
                    "The cluster file has no node " + name + ".",
                    "Add it under nodes, with its addresses and join: ["
                        + String.join(", ", groups)
                        + "]."));
    return config.with(joined(config, node));
  }

  private Node joined(ClusterConfig config, Node node) {
    List<Integer> joins = new ArrayList<>(node.joins());
    for (String group : groups) {
      Group found = config.groupNamed(group);
      if (found.nodes().contains(node.id())) {
        throw CommandFailure.usage(
            group + " began with " + name + "; --join is for nodes that come later.",
            "Start it without --join. If it was removed, flotilla members add %s %s adds it again."
                .formatted(group, name));
      }
      joins.add(found.id());
    }
    return node.joining(joins);
  }

  private Node created(ClusterConfig config) {
    int id = ClusterDocument.isName(name) ? ClusterDocument.idOf(name) : 0;
    if (id < 1 || id > ClusterDocument.MAX_ID) {
      throw CommandFailure.usage(
          ("A node's name is letters, digits, dots and dashes and ends with its number, from 1 to"
                  + " %d; found %s.")
              .formatted(ClusterDocument.MAX_ID, name),
          "As in n" + nextId(config) + ".");
    }
    if (config.known(id).isPresent()) {
      throw CommandFailure.usage(
          config.nodeName(id) + " has the number " + id + " already.",
          "The next free one is n" + nextId(config) + ".");
    }
    Set<Integer> taken = new HashSet<>();
    Preflight.addresses(config).values().forEach(address -> taken.add(address.port()));
    Node first = config.nodes().getFirst();
    int offset = id - first.id();
    return new Node(
        id,
        name,
        Endpoint.of(grpc.orElseGet(() -> takePort(first.grpc().listen(), offset, taken))),
        Endpoint.of(http.orElseGet(() -> takePort(first.http().listen(), offset, taken))),
        config.directory().resolve(name));
  }

  private static int nextId(ClusterConfig config) {
    return config.nodes().getLast().id() + 1;
  }

  /** Reserves the first free port at or after {@code base + offset}. */
  private static HostPort takePort(HostPort base, int offset, Set<Integer> taken) {
    int first = base.port() + offset;
    for (int port = first; port > 0 && port <= 65_535 && port < first + MAX_PORTS_TRIED; port++) {
      HostPort candidate = new HostPort(base.host(), port);
      if (!taken.contains(port) && Preflight.canBind(candidate)) {
        taken.add(port);
        return candidate;
      }
    }
    throw CommandFailure.failed(
        "Found no free port after " + base + ".",
        "Name addresses with --grpc HOST:PORT and --http HOST:PORT.");
  }
}
