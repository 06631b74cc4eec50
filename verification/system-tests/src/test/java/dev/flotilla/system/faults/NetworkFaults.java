package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.system.cluster.Namespaces;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.awaitility.Awaitility;

/** Network faults: one-way and two-way partitions, packet loss, and low bandwidth. */
final class NetworkFaults {
  private NetworkFaults() {}

  /** Which packets of the leader's are lost. */
  private enum Cut {
    BOTH_WAYS("leader cut off, clients reach it"),
    FROM_LEADER("leader is not heard by its followers"),
    TO_LEADER("leader does not hear its followers"),
    /**
     * Blackhole routes on the leader's host drop packets to the followers, so sending fails with a
     * local error.
     */
    BLACK_HOLE("leader's routes to its followers are gone");

    private final String text;

    Cut(String text) {
      this.text = text;
    }
  }

  static FaultCase leaderCutOff() {
    return new LeaderCut(Cut.BOTH_WAYS);
  }

  static FaultCase leaderNotHeard() {
    return new LeaderCut(Cut.FROM_LEADER);
  }

  static FaultCase leaderDeaf() {
    return new LeaderCut(Cut.TO_LEADER);
  }

  static FaultCase leaderInABlackHole() {
    return new LeaderCut(Cut.BLACK_HOLE);
  }

  /**
   * Partitions the leader from its followers. Clients still reach it, and it must stop serving
   * them.
   */
  private static final class LeaderCut implements FaultCase {
    private final Cut cut;
    private int victim;
    private String outcome = "";
    private List<Integer> filtered = List.of();

    LeaderCut(Cut cut) {
      this.cut = cut;
    }

    @Override
    public String name() {
      return cut.text;
    }

    @Override
    public Set<Need> needs() {
      return Set.of(Need.NAMESPACES, Need.NFT);
    }

    @Override
    public void inject(FaultedCluster cluster) {
      Namespaces network = cluster.namespaces();
      long oldTerm = cluster.term();
      List<Integer> followers = cluster.followers();
      victim = cluster.awaitLeader();
      filtered = cluster.victims();
      long blow = System.nanoTime();
      for (int follower : followers) {
        switch (cut) {
          case BOTH_WAYS -> {
            network.dropFrom(follower, network.address(victim), 100);
            network.dropFrom(victim, network.address(follower), 100);
          }
          case FROM_LEADER -> network.dropFrom(follower, network.address(victim), 100);
          case TO_LEADER -> network.dropFrom(victim, network.address(follower), 100);
          case BLACK_HOLE -> network.swallow(victim, network.address(follower));
        }
      }
      outcome = cluster.awaitTakeover(victim, oldTerm, blow).toString();
    }

    @Override
    public String shown(FaultedCluster cluster) {
      String seen;
      if (cut == Cut.BLACK_HOLE) {
        long holes = cluster.namespaces().swallows(victim);
        assertThat(holes).as("routes that lead nowhere").isPositive();
        seen = holes + " routes of n" + victim + " lead nowhere, ";
      } else {
        long dropped = filtered.stream().mapToLong(cluster.namespaces()::dropped).sum();
        assertThat(dropped).as("packets dropped").isPositive();
        seen = dropped + " packets dropped around n" + victim + ", ";
      }
      // The old leader must step down even without learning of its successor.
      Awaitility.await("n" + victim + ", which is cut off, does not lead any more")
          .until(() ->
              cluster
                  .replica(victim)
                  .filter(replica -> replica.getRole() != Role.ROLE_LEADER)
                  .isPresent());
      return seen + outcome + "; " + DirectNodeCheck.refuses(cluster, victim);
    }

    @Override
    public void heal(FaultedCluster cluster) {
      filtered.forEach(cluster.namespaces()::letThrough);
      if (victim > 0) {
        cluster.namespaces().swallowNothing(victim);
      }
    }
  }

  /** Isolates a follower from all nodes, clients and the balancer. */
  static final class FollowerCut implements FaultCase {
    private int victim;
    private long oldTerm;

    @Override
    public String name() {
      return "follower cut off from all";
    }

    @Override
    public Set<Need> needs() {
      return Set.of(Need.NAMESPACES, Need.NFT);
    }

    @Override
    public void inject(FaultedCluster cluster) {
      victim = cluster.followers().getFirst();
      oldTerm = cluster.term();
      cluster.namespaces().dropFrom(victim, cluster.namespaces().everybody(), 100);
    }

    @Override
    public String shown(FaultedCluster cluster) {
      long dropped = cluster.namespaces().dropped(victim);
      assertThat(dropped).as("packets dropped").isPositive();
      assertThat(cluster.replica(victim)).as("who cannot be reached").isEmpty();
      return dropped
          + " packets dropped before n"
          + victim
          + ", term "
          + oldTerm
          + " -> "
          + cluster.term();
    }

    @Override
    public void heal(FaultedCluster cluster) {
      cluster.namespaces().letThrough(victim);
    }
  }

  /** One packet in five between any two nodes is lost. */
  static final class PacketLoss implements FaultCase {
    private static final int PERCENT = 20;

    private long dropped;

    @Override
    public String name() {
      return PERCENT + " % packet loss between nodes";
    }

    @Override
    public Set<Need> needs() {
      return Set.of(Need.NAMESPACES, Need.NFT);
    }

    @Override
    public void inject(FaultedCluster cluster) {
      Namespaces network = cluster.namespaces();
      for (int node : cluster.victims()) {
        for (int peer : cluster.victims()) {
          if (peer != node) {
            network.dropFrom(node, network.address(peer), PERCENT);
          }
        }
      }
    }

    @Override
    public String shown(FaultedCluster cluster) {
      for (int node : cluster.victims()) {
        dropped += cluster.namespaces().dropped(node);
      }
      assertThat(dropped).as("packets dropped").isPositive();
      return dropped + " packets dropped";
    }

    @Override
    public void heal(FaultedCluster cluster) {
      cluster.victims().forEach(cluster.namespaces()::letThrough);
    }
  }

  /**
   * Throttles a follower's link below the write rate. The leader must buffer a bounded amount for
   * it and later send a snapshot, without affecting other nodes or clients.
   */
  static final class ThinLink implements FaultCase {
    private static final long MAX_MORE_HEAP_KIB = 64 << 10;

    private int victim;
    private int leader;
    private long snapshotsBefore;
    private long positionAtFirst;
    private long compactionsAtFirst;
    private long heapAtFirst;

    @Override
    public String name() {
      return "thin link to a follower";
    }

    @Override
    public Set<Need> needs() {
      return Set.of(Need.NAMESPACES, Need.TC);
    }

    @Override
    public int valueBytes() {
      return 16 << 10;
    }

    @Override
    public void inject(FaultedCluster cluster) {
      victim = cluster.followers().getFirst();
      leader = cluster.awaitLeader();
      snapshotsBefore = number(cluster, victim, ReplicaStatus::getSnapshotsInstalled);
      compactionsAtFirst = number(cluster, leader, ReplicaStatus::getCompactions);
      positionAtFirst = number(cluster, leader, ReplicaStatus::getCommitIndex);
      heapAtFirst = Resources.liveHeapKib(cluster.node(leader).pid());
      cluster.namespaces().narrow(victim, "400kbit");
    }

    private static long number(
        FaultedCluster cluster, int node, ToLongFunction<ReplicaStatus> property) {
      return cluster.replica(node).map(property::applyAsLong).orElse(0L);
    }

    @Override
    public String shown(FaultedCluster cluster) {
      long dropped = cluster.namespaces().droppedByNarrowLink(victim);
      assertThat(dropped).as("packets that did not fit").isPositive();
      Awaitility.await("the leader's log is shortened although n" + victim + " is behind")
          .until(() ->
              cluster.awaitLeader() != leader
                  || number(cluster, leader, ReplicaStatus::getCompactions)
                      >= compactionsAtFirst + 3);
      String heap = "";
      if (cluster.node(leader).isAlive()) {
        long grown = Resources.liveHeapKib(cluster.node(leader).pid()) - heapAtFirst;
        assertThat(grown).as("KiB more on the leader's heap").isLessThan(MAX_MORE_HEAP_KIB);
        heap = ", the leader's heap grew by " + grown + " KiB";
      }
      long behind = number(cluster, leader, ReplicaStatus::getCommitIndex) - positionAtFirst;
      return dropped
          + " packets did not fit the link to n"
          + victim
          + ", "
          + behind
          + " entries meanwhile"
          + heap;
    }

    @Override
    public void heal(FaultedCluster cluster) {
      cluster.namespaces().widen(victim);
      Awaitility.await("n" + victim + " answers").until(() -> cluster.replica(victim).isPresent());
    }

    @Override
    public void judge(FaultTrial.Course course) {
      assertThat(number(course.cluster(), victim, ReplicaStatus::getSnapshotsInstalled))
          .as("snapshots that n" + victim + " took in place of what it had missed")
          .isGreaterThan(snapshotsBefore);
    }
  }
}
