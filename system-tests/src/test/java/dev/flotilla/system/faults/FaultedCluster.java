package dev.flotilla.system.faults;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Node processes and a balancer with fault injection for each, and their status. */
final class FaultedCluster implements AutoCloseable {
  static final String NAME = "faults";
  static final int NODES_PER_GROUP = 3;

  /** Ten JVMs on a machine that does other things too. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(240);

  private final Path directory;
  private final int groups;
  private final ClusterNetwork network;
  private final String balancerAddress;
  private final List<ServerProcess> nodes = new ArrayList<>();
  private final ServerProcess balancer;
  private final List<Path> smallDisks = new ArrayList<>();
  private final SuiteAdmin admin;

  private FaultedCluster(Path directory, int groups, ClusterNetwork network) throws IOException {
    this.directory = directory;
    this.groups = groups;
    this.network = network;
    this.balancerAddress = "127.0.0.1:" + network.balancerPort();
    Path logs = Files.createDirectories(directory.resolve("logs"));
    Path config = directory.resolve("flotilla.yaml");
    Files.writeString(config, "bootstrap: true\n" + yaml());
    SuiteSecurity.useCertificates(config);
    admin = new SuiteAdmin();
    for (int node = 1; node <= groups * NODES_PER_GROUP; node++) {
      nodes.add(
          new ServerProcess(
              "n" + node,
              network.inside(node),
              List.of("node", "--config", config.toString(), "--name", "n" + node),
              logs.resolve("n" + node + ".out")));
    }
    balancer =
        new ServerProcess(
            "balancer",
            List.of(),
            List.of("balancer", "--config", config.toString()),
            logs.resolve("balancer.out"));
  }

  /** Starts everything and waits until it serves. */
  static FaultedCluster start(Path directory, int groups, ClusterNetwork network)
      throws IOException {
    FaultedCluster cluster = new FaultedCluster(directory, groups, network);
    try {
      cluster.nodes.forEach(ServerProcess::start);
      cluster.balancer.start();
      cluster.awaitHealthy();
      SuiteSecurity.enableAccess();
      // Its groups are bootstrapped: a node that comes back without data has lost it.
      Files.writeString(directory.resolve("flotilla.yaml"), cluster.yaml());
      return cluster;
    } catch (IOException | RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  /** Small segments and early compaction, so that a short run meets both. */
  private String yaml() {
    StringBuilder yaml = new StringBuilder(1024);
    // The nodes may have network namespaces of their own.
    yaml.append("admin: any\n");
    // A fault is aimed at a node for what it leads and hosts.
    yaml.append("placement: {paused: true}\n");
    yaml.append("cluster: ").append(NAME);
    yaml.append(SuiteSecurity.ON ? "\ntls: tls" : "\ninsecure: true");
    yaml.append("\ndata-dir: ").append(directory).append("\ngroups:\n");
    for (int group = 1; group <= groups; group++) {
      int first = (group - 1) * NODES_PER_GROUP + 1;
      yaml.append(
          String.format(
              Locale.ROOT,
              "  - {name: g%d, nodes: [n%d, n%d, n%d]}%n",
              group,
              first,
              first + 1,
              first + 2));
    }
    yaml.append("nodes:\n");
    for (int node = 1; node <= groups * NODES_PER_GROUP; node++) {
      yaml.append(
          String.format(
              Locale.ROOT,
              "  - {name: n%d, grpc: \"%s:%d\", http: \"%s\"}%n",
              node,
              network.address(node),
              network.grpcPort(node),
              http(node)));
    }
    yaml.append("balancer: {http: \"").append(balancerAddress).append("\"}\n");
    yaml.append(
        """
        limits:
          segment-bytes: 4MiB
          compact-bytes: 4MiB
          keep-bytes: 256KiB
        """);
    return yaml.toString();
  }

  private String http(int node) {
    return network.address(node) + ":" + network.httpPort(node);
  }

  ClusterNetwork network() {
    return network;
  }

  /** The network, for the faults that {@linkplain Need#NAMESPACES need} it to separate nodes. */
  Namespaces namespaces() {
    return (Namespaces) network;
  }

  String balancerAddress() {
    return balancerAddress;
  }

  ServerProcess balancer() {
    return balancer;
  }

  List<ServerProcess> nodes() {
    return nodes;
  }

  ServerProcess node(int id) {
    return nodes.get(id - 1);
  }

  Path folder(int id) {
    return directory.resolve("n" + id);
  }

  Path directory() {
    return directory;
  }

  int groups() {
    return groups;
  }

  /** The members of the first group, which is the one that faults target. */
  List<Integer> victims() {
    return List.of(1, 2, 3);
  }

  /** The members of the first group that follow. */
  List<Integer> followers() {
    int leader = awaitLeader();
    return victims().stream().filter(node -> node != leader).toList();
  }

  String httpAddress(int node) {
    return http(node);
  }

  String grpcAddress(int node) {
    return network.address(node) + ":" + network.grpcPort(node);
  }

  private ClusterView view(boolean stateHash) {
    return view(IntStream.rangeClosed(1, nodes.size()).boxed().toList(), stateHash);
  }

  private ClusterView view(List<Integer> ids, boolean stateHash) {
    return admin.view(ids.stream().map(this::grpcAddress).toList(), stateHash);
  }

  /** The first group's leader with the highest term, if any node says it leads. */
  Optional<Integer> leader() {
    return SuiteAdmin.leader(view(false), "g1").map(leader -> leader.node().id());
  }

  /**
   * Waits until another member leads the first group in a later term. The old leader is not asked:
   * it may be in no state to answer, and asking would take its time.
   *
   * @param sinceNanos when the fault hit the old leader
   */
  Takeover awaitTakeover(int from, long oldTerm, long sinceNanos) {
    List<Integer> others = victims().stream().filter(id -> id != from).toList();
    ClusterView.Member leader =
        Awaitility.await("another leader of g1 than n" + from + " of term " + oldTerm)
            .atMost(Takeover.TIMEOUT)
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(10))
            .until(
                () ->
                    SuiteAdmin.leader(view(others, false), "g1")
                        .filter(found -> found.replica().getTerm() > oldTerm),
                Optional::isPresent)
            .orElseThrow();
    long term = leader.replica().getTerm();
    return new Takeover(from, oldTerm, leader.node().id(), term, System.nanoTime() - sinceNanos);
  }

  int awaitLeader() {
    return Awaitility.await("a leader of g1")
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(20))
        .until(this::leader, Optional::isPresent)
        .orElseThrow();
  }

  /**
   * Transfers the first group's leadership to that node.
   *
   * @throws IllegalStateException as soon as the node has ended
   */
  void makeLeader(int wanted) {
    Awaitility.await("n" + wanted + " leads")
        .atMost(Duration.ofSeconds(120))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(200))
        .until(() -> {
          if (!node(wanted).isAlive()) {
            throw new IllegalStateException("n" + wanted + " has ended");
          }
          int leader = awaitLeader();
          if (leader != wanted) {
            admin.transferLeadership(grpcAddress(leader), 1, wanted);
          }
          return leader().filter(id -> id == wanted).isPresent() && isHealthy();
        });
  }

  /** How a node sees its replica of the first group; empty when it does not answer. */
  Optional<ReplicaStatus> replica(int node) {
    return SuiteAdmin.replicas(view(List.of(node), false), "g1").findFirst();
  }

  /** The first group's term as its members know it; the highest. */
  long term() {
    return SuiteAdmin.replicas(view(false), "g1").mapToLong(ReplicaStatus::getTerm).max().orElse(0);
  }

  /** Waits until everything runs, follows and has applied all there is. */
  void awaitHealthy() {
    awaitHealthy(START_TIMEOUT);
  }

  void awaitHealthy(Duration timeout) {
    Awaitility.await("healthy cluster in " + directory)
        .atMost(timeout)
        .pollInterval(Duration.ofMillis(100))
        .until(this::isHealthy);
  }

  /** Whether everything runs, follows and has applied nearly all there is. */
  boolean isHealthy() {
    // Faults also hit the nodes' HTTP ports, which must recover too.
    return isHealthy(view(false))
        && admin.page(balancerAddress, "/readyz").isPresent()
        && IntStream.rangeClosed(1, nodes.size())
            .allMatch(id -> admin.page(http(id), "/raft/status").isPresent());
  }

  private boolean isHealthy(ClusterView view) {
    Map<String, Long> commits = new HashMap<>();
    Map<String, Integer> leaders = new HashMap<>();
    int replicas = 0;
    for (ReplicaStatus replica : SuiteAdmin.replicas(view).toList()) {
      String group = replica.getGroupName();
      commits.merge(group, replica.getCommitIndex(), Math::max);
      leaders.merge(group, replica.getRole() == Role.ROLE_LEADER ? 1 : 0, Integer::sum);
      replicas += group.equals("meta") ? 0 : 1;
    }
    // A follower of a busy group is a little behind at any moment.
    return replicas == nodes.size()
        && leaders.values().stream().allMatch(count -> count == 1)
        && SuiteAdmin.replicas(view)
            .allMatch(replica ->
                replica.getLeader() != 0
                    && replica.getMembershipSettled()
                    && (replica.getRole() == Role.ROLE_LEADER
                        || replica.getRole() == Role.ROLE_FOLLOWER)
                    && replica.getAppliedIndex() + 200
                        >= commits.getOrDefault(replica.getGroupName(), 0L));
  }

  /**
   * Waits until the replicas of each group say the same of their state. Nobody may be writing.
   *
   * @return a hash by group
   */
  Map<String, String> awaitEqualHashes() {
    Map<String, String> agreed = new TreeMap<>();
    Awaitility.await("equal state hashes")
        .atMost(Duration.ofSeconds(120))
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          agreed.clear();
          return agree(view(true), agreed);
        });
    return agreed;
  }

  private boolean agree(ClusterView view, Map<String, String> agreed) {
    int replicas = 0;
    for (ReplicaStatus replica : SuiteAdmin.replicas(view).toList()) {
      String hash =
          replica.getAppliedIndex() + ":" + HexFormat.of().toHexDigits(replica.getStateHash());
      String other = agreed.putIfAbsent(replica.getGroupName(), hash);
      if (other != null && !other.equals(hash)) {
        return false;
      }
      replicas += replica.getGroupName().equals("meta") ? 0 : 1;
    }
    return replicas == nodes.size();
  }

  /**
   * Gives a node's folder a file system of its own, in memory, with all that is in it. The node is
   * stopped for it and started again.
   *
   * @param roomMib what is left beside what the folder holds
   */
  void moveToSmallDisk(int id, long roomMib) {
    ServerProcess node = node(id);
    node.end();
    Path folder = folder(id);
    Path aside = aside(folder);
    HostTools.run("mv", folder.toString(), aside.toString());
    HostTools.run("mkdir", folder.toString());
    long held = Long.parseLong(HostTools.run("du", "-sm", aside.toString()).split("\\s")[0]);
    String size = "size=" + (held + roomMib) + "m";
    HostTools.run("mount", "-t", "tmpfs", "-o", size, "flotilla-faults", folder.toString());
    smallDisks.add(folder);
    HostTools.run("cp", "-a", aside + "/.", folder.toString());
    HostTools.run("rm", "-rf", aside.toString());
    node.start();
    awaitHealthy();
  }

  /** The other way round. */
  void moveBackFromSmallDisk(int id) {
    ServerProcess node = node(id);
    node.end();
    Path folder = folder(id);
    Path aside = aside(folder);
    HostTools.run("cp", "-a", folder.toString(), aside.toString());
    HostTools.run("umount", folder.toString());
    smallDisks.remove(folder);
    HostTools.run("rmdir", folder.toString());
    HostTools.run("mv", aside.toString(), folder.toString());
    node.start();
    awaitHealthy();
  }

  private static Path aside(Path folder) {
    return folder.resolveSibling(folder.getFileName() + ".aside");
  }

  @Override
  public void close() {
    balancer.end();
    List<Thread> ending = new ArrayList<>();
    for (ServerProcess node : nodes) {
      ending.add(Thread.ofVirtual().start(node::end));
    }
    for (Thread thread : ending) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    admin.close();
    network.close();
    for (Path disk : smallDisks) {
      HostTools.attempt("umount", disk.toString());
    }
  }
}
