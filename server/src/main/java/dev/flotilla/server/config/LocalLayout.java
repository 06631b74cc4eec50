package dev.flotilla.server.config;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.config.ClusterConfig.Node;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The topology and ports of the single-machine cluster that {@code flotilla up} runs. The {@code
 * KV} groups are assigned nodes in order (g1 = n1 n2 n3, g2 = n4 n5 n6), wrapping around to n1.
 * {@value #ETCD} and the metadata group each use three evenly spaced nodes. All processes listen on
 * loopback, and all ports shift with the base port, which is the balancer's HTTP port.
 */
public record LocalLayout(int basePort, int groups, int nodesPerGroup, int nodes) {
  public static final int BALANCER_PORT = 8080;
  public static final int HTTP_PORT = 8081;
  public static final int GRPC_PORT = 7001;
  public static final int ETCD_PORT = 2379;
  public static final int REDIS_PORT = 6379;

  public static final String ETCD = "etcd";

  private static final int MAX_NODES = 100;
  private static final int MAX_GROUPS = 1_000;

  /**
   * The etcd group's id, which is above every KV group id. Group ids are stored in the WAL and must
   * never change.
   */
  private static final int ETCD_ID = 1_001;

  static final int META_ID = 1_002;

  private static final int MVCC_NODES = 3;

  /** Creates a layout in which the KV groups share no nodes. */
  public LocalLayout(int basePort, int groups, int nodesPerGroup) {
    this(
        basePort,
        groups,
        nodesPerGroup,
        Math.clamp(groups * (long) nodesPerGroup, 0, Integer.MAX_VALUE));
  }

  public LocalLayout {
    if (groups < 1 || groups > MAX_GROUPS) {
      throw usageError("--groups must be from 1 to " + MAX_GROUPS);
    }
    if (nodesPerGroup < 1 || nodesPerGroup > nodes) {
      throw usageError("--nodes-per-group must be from 1 to the number of nodes, " + nodes);
    }
    if (nodes > Math.min(MAX_NODES, groups * (long) nodesPerGroup)) {
      throw usageError(
          "there may be %d nodes, and each must be in a group; this asks for %d"
              .formatted(MAX_NODES, nodes));
    }
    int lowest = 1_024 + BALANCER_PORT - ETCD_PORT;
    int highest = 65_535 - MAX_NODES;
    if (basePort < lowest || basePort > highest) {
      throw usageError(
          ("--base-port must be from %d to %d: nodes take the ports after it for HTTP, and those"
                  + " from base - %d for gRPC; etcd's clients use base - %d")
              .formatted(lowest, highest, BALANCER_PORT - GRPC_PORT, BALANCER_PORT - ETCD_PORT));
    }
  }

  private static ServerException usageError(String message) {
    return new ServerException(Reason.ARGUMENT, message, "");
  }

  /**
   * Infers the layout with which a cluster was bootstrapped, using its current ports. Returns empty
   * if no layout produces the cluster's groups and nodes, as with a hand-written file.
   */
  public static Optional<LocalLayout> of(ClusterConfig stored) {
    List<Group> kv = stored.groups(GroupKind.KV);
    LocalLayout layout;
    try {
      layout =
          new LocalLayout(
              stored.balancer().listen().port(),
              kv.size(),
              kv.isEmpty() ? 0 : kv.getFirst().nodes().size(),
              (int) kv.stream().flatMap(group -> group.nodes().stream()).distinct().count());
    } catch (ServerException outOfRange) {
      return Optional.empty();
    }
    boolean matches =
        layout.kvGroups().equals(kv)
            && layout.initialNodes(stored.directory()).stream()
                .allMatch(node -> hasSameLocation(node, stored.node(node.id())));
    return matches ? Optional.of(layout) : Optional.empty();
  }

  private static boolean hasSameLocation(Node one, Node other) {
    return one.grpc().equals(other.grpc())
        && one.http().equals(other.http())
        && one.directory().equals(other.directory());
  }

  /** Returns a new cluster's configuration, with bootstrap enabled and KV groups of weight 1. */
  public ClusterConfig config(String clusterId, Path directory) {
    List<Group> all = kvGroups();
    all.add(new Group(ETCD_ID, ETCD, GroupKind.MVCC, 0, evenlySpacedNodes(1)));
    all.add(new Group(META_ID, GroupView.META, GroupKind.MVCC, 0, evenlySpacedNodes(2)));
    return new ClusterConfig(
        clusterId,
        directory,
        /* bootstrap= */ true,
        all,
        initialNodes(directory),
        ClusterConfig.Balancer.of(shiftedEndpoint(BALANCER_PORT))
            .withEtcd(shiftedEndpoint(ETCD_PORT)),
        List.of(),
        ClusterConfig.Security.LOCAL,
        Tuning.DEFAULT);
  }

  /**
   * Returns the configuration of a new cluster that waits for a backup to be restored into it. Each
   * of the backup's etcd {@code keyspaces} gets an MVCC group.
   */
  public ClusterConfig configForRestore(String clusterId, Path directory, List<String> keyspaces) {
    ClusterConfig plain = config(clusterId, directory);
    List<Group> all = new ArrayList<>(plain.groups());
    int id = META_ID;
    for (String name : keyspaces) {
      if (plain.group(name).isEmpty()) {
        all.add(new Group(++id, name, GroupKind.MVCC, 0, evenlySpacedNodes(1)));
      }
    }
    return plain.with(all, plain.nodes()).withBootstrap(/* isNew= */ false);
  }

  /**
   * Applies this layout to an existing cluster's configuration, keeping the settings, the MVCC
   * groups and the nodes that joined later.
   */
  public ClusterConfig config(Path directory, ClusterConfig stored) {
    List<Group> allGroups = kvGroups();
    allGroups.addAll(stored.groups(GroupKind.MVCC));
    List<Node> allNodes = initialNodes(directory);
    int portOffset = basePort - stored.balancer().listen().port();
    stored.nodes().stream()
        .filter(node -> node.id() > nodes)
        .forEach(node -> allNodes.add(shiftPorts(node, portOffset)));
    Endpoint etcd = stored.etcdGroup().isEmpty() ? null : shiftedEndpoint(ETCD_PORT);
    return new ClusterConfig(
        stored.clusterId(),
        directory,
        stored.bootstrap(),
        allGroups,
        allNodes,
        stored.balancer().withAddresses(shiftedEndpoint(BALANCER_PORT), etcd),
        stored.balancers(),
        stored.security(),
        stored.tuning());
  }

  /**
   * Adds the {@value #ETCD} group, which clusters in the oldest on-disk format lack, on the nodes
   * of the first group.
   */
  public static ClusterConfig withEtcdGroup(ClusterConfig stored) {
    if (stored.etcdGroup().isPresent()) {
      return stored;
    }
    List<Group> all = new ArrayList<>(stored.groups());
    all.add(new Group(ETCD_ID, ETCD, GroupKind.MVCC, 0, all.getFirst().nodes()));
    return new ClusterConfig(
        stored.clusterId(),
        stored.directory(),
        stored.bootstrap(),
        all,
        stored.nodes(),
        stored.balancer(),
        stored.balancers(),
        stored.security(),
        stored.tuning());
  }

  /** Shifts the ports of a node that joined later, provided that both are on 127.0.0.1. */
  private static Node shiftPorts(Node node, int portOffset) {
    if (portOffset == 0 || !isLocal(node.grpc()) || !isLocal(node.http())) {
      return node;
    }
    return new Node(
        node.id(),
        node.name(),
        loopback(node.grpc().listen().port() + portOffset),
        loopback(node.http().listen().port() + portOffset),
        node.directory(),
        node.joins(),
        node.zone());
  }

  private static boolean isLocal(Endpoint endpoint) {
    return endpoint.equals(loopback(endpoint.listen().port()));
  }

  /** Picks evenly spaced node ids, so that the nodes belong to different KV groups. */
  private List<Integer> evenlySpacedNodes(int first) {
    int size = Math.min(MVCC_NODES, nodes);
    return IntStream.range(0, size)
        .mapToObj(i -> (first - 1 + i * nodes / size) % nodes + 1)
        .toList();
  }

  private List<Node> initialNodes(Path directory) {
    List<Node> all = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      String name = "n" + (i + 1);
      all.add(
          new Node(
              i + 1,
              name,
              shiftedEndpoint(GRPC_PORT + i),
              shiftedEndpoint(HTTP_PORT + i),
              directory.resolve(name)));
    }
    return all;
  }

  private List<Group> kvGroups() {
    List<Group> all = new ArrayList<>();
    for (int id = 1; id <= groups; id++) {
      List<Integer> members =
          IntStream.range((id - 1) * nodesPerGroup, id * nodesPerGroup)
              .mapToObj(i -> i % nodes + 1)
              .toList();
      all.add(new Group(id, "g" + id, GroupKind.KV, 1, members));
    }
    return all;
  }

  /**
   * Returns the default Redis address of a local balancer with the given HTTP port, or empty if
   * that would be a privileged port. The address is not written to the cluster file, because it
   * would then also apply to any other balancer that is started with that file, and because earlier
   * releases reject a Redis setting.
   */
  public static Optional<Endpoint> defaultRedisEndpoint(int httpPort) {
    int port = REDIS_PORT + httpPort - BALANCER_PORT;
    return port < 1_024 ? Optional.empty() : Optional.of(loopback(port));
  }

  private Endpoint shiftedEndpoint(int defaultPort) {
    return loopback(defaultPort + basePort - BALANCER_PORT);
  }

  private static Endpoint loopback(int port) {
    return Endpoint.of(new HostPort("127.0.0.1", port));
  }
}
