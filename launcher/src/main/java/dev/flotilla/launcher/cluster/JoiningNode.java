package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.config.ClusterConfig.Node;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.LayoutFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The command-line description of a node that joins an existing cluster, or some of the cluster's
 * groups.
 *
 * @param groups the names of the groups to join
 * @param grpc the gRPC address, or empty to use the next free port on this machine
 * @param http the HTTP address, or empty to use the next free port on this machine; if the gRPC
 *     address is on a different host than the cluster's first node, the default is the gRPC port
 *     plus the distance between the default gRPC and HTTP ports
 * @param listen the host to bind to, or empty to bind to the host of each address
 * @param zone the node's failure zone, or empty if none was specified
 */
public record JoiningNode(
    String name,
    List<String> groups,
    Optional<HostPort> grpc,
    Optional<HostPort> http,
    Optional<String> listen,
    String zone) {
  private static final int MAX_PORTS_TRIED = 1_000;

  public JoiningNode {
    if (!zone.isEmpty() && !ClusterDocument.isValidName(zone)) {
      throw CommandFailure.usage(
          "--zone: expected a name of letters, digits, dots and dashes, found " + zone + ".", "");
    }
  }

  /** Returns whether any option was given that applies only to a joining node. */
  public boolean hasJoinOptions() {
    return !groups.isEmpty() || grpc.isPresent() || http.isPresent() || !zone.isEmpty();
  }

  /**
   * Adds the node to the data directory's cluster file if it is absent, so that the node is started
   * with the cluster from then on. Returns the configuration including the node.
   */
  public ClusterConfig addToClusterFile(DataDirectory directory, Overrides overrides)
      throws IOException, InterruptedException {
    return directory.update(
        overrides,
        stored -> {
          ClusterConfig config = stored.orElseThrow();
          return config.with(
              applyTo(config, config.node(name).orElseGet(() -> createNode(config))));
        });
  }

  /** Returns the configuration with the node and its groups added, without writing the file. */
  public ClusterConfig applyTo(ClusterConfig config) {
    return config.with(applyTo(config, config.node(name).orElseGet(() -> createNode(config))));
  }

  /** Returns what the node registered in an earlier run, if its {@link LayoutFile} has that. */
  public Optional<NodeSpec> previousRegistration(ClusterConfig config) {
    return ClusterDocument.isValidName(name)
        ? LayoutFile.read(config.directory().resolve(name)).stream()
            .flatMap(state -> state.nodes().values().stream())
            .filter(node -> node.getName().equals(name))
            .findFirst()
        : Optional.empty();
  }

  private Node applyTo(ClusterConfig config, Node node) {
    // A node's "joins" are the groups that it hosts without being one of their initial members.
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
    return node.withJoins(joins).withZone(zone.isEmpty() ? node.zone() : zone);
  }

  private Node createNode(ClusterConfig config) {
    int id = ClusterDocument.isValidName(name) ? ClusterDocument.idOf(name) : 0;
    if (id < 1 || id > ClusterDocument.MAX_ID) {
      throw CommandFailure.usage(
          ("A node's name is letters, digits, dots and dashes and ends with its number, from 1 to"
                  + " %d; found %s.")
              .formatted(ClusterDocument.MAX_ID, name),
          "As in n" + nextId(config) + ".");
    }
    if (config.findNode(id).isPresent()) {
      throw CommandFailure.usage(
          config.nodeName(id) + " has the number " + id + " already.",
          "The next free one is n" + nextId(config) + ".");
    }
    Set<Integer> usedPorts = new HashSet<>();
    Preflight.addresses(config).values().forEach(address -> usedPorts.add(address.port()));
    Node first = config.nodes().getFirst();
    int offset = id - first.id();
    Optional<NodeSpec> registration = previousRegistration(config);
    HostPort grpcAddress =
        grpc.or(() -> registration.flatMap(node -> HostPort.parse(node.getAddress())))
            .orElseGet(() -> reservePort(requireLocal(first.grpc()), offset, usedPorts));
    usedPorts.add(grpcAddress.port());
    HostPort httpAddress =
        http.or(() ->
                registration
                    .filter(node -> node.getAddress().equals(grpcAddress.toString()))
                    .flatMap(node -> HostPort.parse(node.getHttpAddress())))
            .orElseGet(() ->
                grpcAddress.host().equals(first.http().advertise().host())
                    ? reservePort(first.http().advertise(), offset, usedPorts)
                    : defaultHttpAddress(grpcAddress));
    return new Node(
        id, name, endpoint(grpcAddress), endpoint(httpAddress), config.directory().resolve(name));
  }

  /**
   * Returns the first node's address, which must be a loopback address. Ports are chosen
   * automatically only if all nodes run on this machine.
   */
  private HostPort requireLocal(Endpoint first) {
    if (!first.advertise().isLoopback()) {
      throw CommandFailure.usage(
          "The cluster file does not say where " + name + " is.",
          "Name the address that other nodes dial with --grpc HOST:PORT, or in FLOTILLA_NODE_GRPC.");
    }
    return first.advertise();
  }

  private static HostPort defaultHttpAddress(HostPort grpcAddress) {
    int port = grpcAddress.port() + LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
    if (port > 65_535) {
      throw CommandFailure.usage(
          "Port " + grpcAddress.port() + " leaves no room for the HTTP port.",
          "Name it with --http HOST:PORT.");
    }
    return new HostPort(grpcAddress.host(), port);
  }

  private Endpoint endpoint(HostPort address) {
    return new Endpoint(new HostPort(listen.orElse(address.host()), address.port()), address);
  }

  private static int nextId(ClusterConfig config) {
    return config.nodes().getLast().id() + 1;
  }

  /** Reserves the first free port at or after {@code base + offset}. */
  private static HostPort reservePort(HostPort base, int offset, Set<Integer> usedPorts) {
    int first = base.port() + offset;
    for (int port = first; port > 0 && port <= 65_535 && port < first + MAX_PORTS_TRIED; port++) {
      HostPort candidate = new HostPort(base.host(), port);
      if (!usedPorts.contains(port) && Preflight.canBind(candidate)) {
        usedPorts.add(port);
        return candidate;
      }
    }
    throw CommandFailure.failed(
        "Found no free port after " + base + ".",
        "Name addresses with --grpc HOST:PORT and --http HOST:PORT.");
  }
}
