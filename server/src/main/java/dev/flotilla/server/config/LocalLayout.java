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
 * The cluster layout of {@code flotilla up}. Groups get nodes in order (g1 = n1 n2 n3, g2 = n4 n5
 * n6), wrapping around to n1 when nodes run out. The {@code MVCC} groups {@value #ETCD} and {@code
 * meta} each use three evenly spaced nodes. All processes listen on loopback, and all ports shift
 * with the base port.
 *
 * @param basePort the balancer's port
 * @param nodes the number of nodes in total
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

  /** Higher than any KV group id. Group ids are stored in the log and must never change. */
  private static final int ETCD_ID = 1_001;

  static final int META_ID = 1_002;

  private static final int MVCC_NODES = 3;

  /** A layout in which groups share no nodes. */
  public LocalLayout(int basePort, int groups, int nodesPerGroup) {
    this(
        basePort,
        groups,
        nodesPerGroup,
        Math.clamp(groups * (long) nodesPerGroup, 0, Integer.MAX_VALUE));
  }

  public LocalLayout {
    if (groups < 1 || groups > MAX_GROUPS) {
      throw usage("--groups must be from 1 to " + MAX_GROUPS);
    }
    if (nodesPerGroup < 1 || nodesPerGroup > nodes) {
      throw usage("--nodes-per-group must be from 1 to the number of nodes, " + nodes);
    }
    if (nodes > Math.min(MAX_NODES, groups * (long) nodesPerGroup)) {
      throw usage(
          "there may be %d nodes, and each must be in a group; this asks for %d"
              .formatted(MAX_NODES, nodes));
    }
    int lowest = 1_024 + BALANCER_PORT - ETCD_PORT;
    int highest = 65_535 - MAX_NODES;
    if (basePort < lowest || basePort > highest) {
      throw usage(
          ("--base-port must be from %d to %d: nodes take the ports after it for HTTP, and those"
                  + " from base - %d for gRPC; etcd's clients use base - %d")
              .formatted(lowest, highest, BALANCER_PORT - GRPC_PORT, BALANCER_PORT - ETCD_PORT));
    }
  }

  private static ServerException usage(String message) {
    return new ServerException(Reason.ARGUMENT, message, "");
  }

  /**
   * The layout that a cluster was founded with, at its present ports. Empty if no layout gives its
   * groups and their nodes, as for a file that was written by hand.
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
    boolean fits =
        layout.kvGroups().equals(kv)
            && layout.initialNodes(stored.directory()).stream()
                .allMatch(node -> isAtSamePlace(node, stored.node(node.id())));
    return fits ? Optional.of(layout) : Optional.empty();
  }

  private static boolean isAtSamePlace(Node one, Node other) {
    return one.grpc().equals(other.grpc())
        && one.http().equals(other.http())
        && one.directory().equals(other.directory());
  }

  /** The configuration of a new cluster. */
  public ClusterConfig config(String clusterId, Path directory) {
    List<Group> all = kvGroups();
    all.add(new Group(ETCD_ID, ETCD, GroupKind.MVCC, 0, spread(1)));
    all.add(new Group(META_ID, GroupView.META, GroupKind.MVCC, 0, spread(2)));
    return new ClusterConfig(
        clusterId,
        directory,
        true,
        all,
        initialNodes(directory),
        ClusterConfig.Balancer.of(shifted(BALANCER_PORT)).withEtcd(shifted(ETCD_PORT)),
        List.of(),
        ClusterConfig.Security.LOCAL,
        Tuning.DEFAULT);
  }

  /** The configuration of a new cluster that waits for a backup with these keyspaces. */
  public ClusterConfig restoring(String clusterId, Path directory, List<String> keyspaces) {
    ClusterConfig plain = config(clusterId, directory);
    List<Group> all = new ArrayList<>(plain.groups());
    int id = META_ID;
    for (String name : keyspaces) {
      if (plain.group(name).isEmpty()) {
        all.add(new Group(++id, name, GroupKind.MVCC, 0, spread(1)));
      }
    }
    return plain.with(all, plain.nodes()).withBootstrap(false);
  }

  /** The stored cluster in this layout. It keeps its settings, MVCC groups and joined nodes. */
  public ClusterConfig config(Path directory, ClusterConfig stored) {
    List<Group> allGroups = kvGroups();
    allGroups.addAll(stored.groups(GroupKind.MVCC));
    List<Node> allNodes = initialNodes(directory);
    int by = basePort - stored.balancer().listen().port();
    stored.nodes().stream()
        .filter(node -> node.id() > nodes)
        .forEach(node -> allNodes.add(moved(node, by)));
    Endpoint etcd = stored.etcdGroup().isEmpty() ? null : shifted(ETCD_PORT);
    return new ClusterConfig(
        stored.clusterId(),
        directory,
        stored.bootstrap(),
        allGroups,
        allNodes,
        stored.balancer().at(shifted(BALANCER_PORT), etcd),
        stored.balancers(),
        stored.security(),
        stored.tuning());
  }

  /** A cluster of format 1 with the group {@value #ETCD}, on the nodes of its first group. */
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

  /** Shifts a joined node's ports along with the base port, if both are on 127.0.0.1. */
  private static Node moved(Node node, int by) {
    if (by == 0 || !isLocal(node.grpc()) || !isLocal(node.http())) {
      return node;
    }
    return new Node(
        node.id(),
        node.name(),
        loopback(node.grpc().listen().port() + by),
        loopback(node.http().listen().port() + by),
        node.directory(),
        node.joins(),
        node.zone());
  }

  private static boolean isLocal(Endpoint endpoint) {
    return endpoint.equals(loopback(endpoint.listen().port()));
  }

  /** Picks evenly spaced node ids, so that the nodes belong to different KV groups. */
  private List<Integer> spread(int first) {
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
              shifted(GRPC_PORT + i),
              shifted(HTTP_PORT + i),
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
   * Where a local balancer with this HTTP port serves Redis's clients, unless it is told otherwise;
   * empty if that is a privileged port. The cluster file does not record it: further balancers read
   * the same file, and earlier releases refuse the key.
   */
  public static Optional<Endpoint> redisBeside(int httpPort) {
    int port = REDIS_PORT + httpPort - BALANCER_PORT;
    return port < 1_024 ? Optional.empty() : Optional.of(loopback(port));
  }

  private Endpoint shifted(int defaultPort) {
    return loopback(defaultPort + basePort - BALANCER_PORT);
  }

  private static Endpoint loopback(int port) {
    return Endpoint.of(new HostPort("127.0.0.1", port));
  }
}
