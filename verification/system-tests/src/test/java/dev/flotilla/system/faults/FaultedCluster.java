package dev.flotilla.system.faults;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/** A cluster whose first group the faults target. */
final class FaultedCluster extends ProcessCluster {
  static final String NAME = "faults";
  static final int NODES_PER_GROUP = 3;

  private final List<Path> smallDisks = new ArrayList<>();

  private FaultedCluster(ClusterBuilder builder) throws IOException {
    super(builder);
  }

  /** Starts everything and waits until it serves. */
  static FaultedCluster start(Path directory, int groups, ClusterNetwork network)
      throws IOException {
    FaultedCluster cluster =
        new FaultedCluster(
            ClusterBuilder.in(directory)
                .named(NAME)
                .groupsOfThree(groups)
                .network(network)
                .tls(SuiteSecurity.ON)
                // The nodes may run in separate network namespaces.
                .with("admin: any")
                // Faults target a node by its role, so leaders and replicas must not be rebalanced.
                .with("placement: {paused: true}")
                // Small limits, so that even a short run rolls segments and compacts the log.
                .with("limits: {segment-bytes: 4MiB, compact-bytes: 4MiB, keep-bytes: 256KiB}"));
    cluster.startAndAwait(cluster::awaitHealthy);
    cluster.endBootstrap();
    return cluster;
  }

  int groups() {
    return nodes().size() / NODES_PER_GROUP;
  }

  /** The members of the first group, which is the one that faults target. */
  List<Integer> victims() {
    return List.of(1, 2, 3);
  }

  /** Returns the followers of the first group. */
  List<Integer> followers() {
    int leader = awaitLeader();
    return victims().stream().filter(node -> node != leader).toList();
  }

  /** The first group's leader with the highest term, if any node says it leads. */
  Optional<Integer> leader() {
    return leader("g1", ids());
  }

  /**
   * Waits until another member leads the first group in a later term. The old leader is not
   * queried, because it may be unresponsive and would delay the polling.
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
                    SuiteAdmin.leader(view(others), "g1")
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
            admin().transferLeadership(grpcAddress(leader), 1, wanted);
          }
          return leader().filter(id -> id == wanted).isPresent() && isHealthy();
        });
  }

  /** How a node sees its replica of the first group; empty when it does not answer. */
  Optional<ReplicaStatus> replica(int node) {
    return SuiteAdmin.replicas(view(List.of(node)), "g1").findFirst();
  }

  /** Returns the highest term that a member of the first group reports. */
  long term() {
    return SuiteAdmin.replicas(view(false), "g1").mapToLong(ReplicaStatus::getTerm).max().orElse(0);
  }

  /**
   * Moves a node's data directory onto a separate tmpfs, which requires restarting the node.
   *
   * @param roomMib the free space to leave in addition to the existing data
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

  /** Reverses {@link #moveToSmallDisk}. */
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
    balancer().end();
    List<Thread> ending = new ArrayList<>();
    for (ServerProcess node : nodes()) {
      ending.add(Thread.ofVirtual().start(node::end));
    }
    for (Thread thread : ending) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    super.close();
    for (Path disk : smallDisks) {
      HostTools.attempt("umount", disk.toString());
    }
  }
}
