package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A departing leader transfers leadership within its site, regardless of the node IDs. */
final class NearSuccessorTest {
  private static final int NEW_NODE = 4;
  private static final int ROUND_TRIP_MILLIS = 60;
  private static final int MEGABITS = 1_000;

  @Test
  void aReplacedLeaderHandsOverToItsReplacementInTheSameSite() throws IOException {
    try (RuntimeCluster cluster = MembershipTest.initialisedGroupOfThree()) {
      int leader = cluster.awaitLeader(GROUP);
      List<Integer> far = followers(cluster, leader);
      cluster.join(NEW_NODE);
      separate(cluster, List.of(leader, NEW_NODE), far);
      cluster
          .nodes
          .get(leader)
          .assembly()
          .changeMembers(MembershipTest.replace(leader, NEW_NODE), new MembershipTest.Change());
      assertThat(cluster.awaitLeaderOtherThan(leader)).isEqualTo(NEW_NODE);
    }
  }

  @Test
  void aLeaderThatStepsDownChoosesItsNeighbour() throws IOException {
    try (RuntimeCluster cluster = groupOfFour()) {
      int leader = cluster.awaitLeader(GROUP);
      List<Integer> followers = followers(cluster, leader);
      separate(cluster, List.of(leader, followers.getLast()), followers.subList(0, 2));
      cluster.run(5_000);
      assertThat(successorOf(cluster, leader)).isEqualTo(followers.getLast());
    }
  }

  @Test
  void aLeaderChoosesItsNeighbourAfterARestartInTheOtherSite() throws IOException {
    try (RuntimeCluster cluster = groupOfFour()) {
      cluster.clock.advanceMillis(60_000); // after a minute, all JVMs count as warmed up
      int leader = cluster.awaitLeader(GROUP);
      List<Integer> followers = followers(cluster, leader);
      separate(cluster, List.of(leader, followers.getFirst()), followers.subList(1, 3));
      cluster.kill(followers.get(1));
      cluster.start(followers.get(1));
      cluster.run(2_000);
      assertThat(successorOf(cluster, leader)).isEqualTo(followers.getFirst());
    }
  }

  private static RuntimeCluster groupOfFour() throws IOException {
    return new RuntimeCluster(/* seed= */ 1, /* size= */ 4, /* groupCount= */ 1).startAll();
  }

  private static List<Integer> followers(RuntimeCluster cluster, int leader) {
    return cluster.nodes.keySet().stream().filter(id -> id != leader).toList();
  }

  private static void separate(RuntimeCluster cluster, List<Integer> site, List<Integer> other) {
    for (int node : site) {
      other.forEach(far -> cluster.network.span(node, far, ROUND_TRIP_MILLIS, MEGABITS));
    }
  }

  private static int successorOf(RuntimeCluster cluster, int leader) {
    cluster
        .nodes
        .get(leader)
        .assembly()
        .transferLeadership(TransferLeadershipRequest.getDefaultInstance());
    return cluster.awaitLeaderOtherThan(leader);
  }
}
