package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.MembershipTest.done;
import static dev.flotilla.raft.node.MembershipTest.initialisedGroupOfThree;
import static dev.flotilla.raft.node.MembershipTest.knowsBindings;
import static dev.flotilla.raft.node.MembershipTest.replace;
import static dev.flotilla.raft.node.MembershipTest.voters;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A member on an empty disk joins as a new replica, and bootstraps a group only on request. */
final class EmptyDiskTest {
  private static final int GROUP = RuntimeCluster.GROUP;

  /** H50: a node that lost its disk is readmitted automatically, with a new incarnation. */
  @Test
  void aNodeThatLostItsDiskComesBackAsALearnerAndIsPromoted() throws IOException {
    for (boolean toldItIsNew : List.of(false, true)) {
      try (RuntimeCluster cluster = initialisedGroupOfThree()) {
        int leader = cluster.awaitLeader(GROUP);
        int victim = cluster.followerOf(leader);
        long before = cluster.replica(victim, GROUP).getIncarnation();
        cluster.kill(victim);
        cluster.wipe(victim, toldItIsNew);
        cluster.write("set a 2");
        cluster.start(victim);
        cluster.await(
            "the leader to notice",
            () -> member(cluster, leader, victim).getUnknownIncarnation() != 0);
        cluster.await("a learner", () -> !member(cluster, leader, victim).getVoter());
        cluster.await(
            "a voter",
            () -> {
              MemberStatus member = member(cluster, leader, victim);
              return member.getVoter() && !member.getPromote();
            });
        ReplicaStatus replica = cluster.replica(victim, GROUP);
        assertThat(replica.getIncarnation()).isNotEqualTo(before);
        assertThat(member(cluster, leader, victim).getIncarnation())
            .isEqualTo(replica.getIncarnation());
        cluster.awaitEqualStates(GROUP);
        assertThat(cluster.leaderNow(GROUP)).isEqualTo(leader);
        assertThat(cluster.replica(victim, GROUP).getMembershipStatus())
            .isEqualTo(MembershipStatus.MEMBERSHIP_STATUS_MEMBER);
      }
    }
  }

  /**
   * H50: two of the three initial members are replaced, and then all three lose their disks. The
   * group has lost only one replica, but all its initial members are running with no record of it.
   */
  @Test
  void h50FoundersThatLostTheirDisksDoNotBeginTheirGroupAnew() throws IOException {
    try (RuntimeCluster cluster = initialisedGroupOfThree()) {
      cluster.join(4);
      cluster.join(5);
      done(cluster, replace(2, 4));
      done(cluster, replace(3, 5));
      cluster.write("set a 2");
      cluster.nodes.keySet().forEach(cluster::kill);
      for (int founder : List.of(1, 2, 3)) {
        cluster.wipe(founder, false);
        cluster.start(founder);
      }
      cluster.run(10_000);
      assertThat(cluster.leaderNow(GROUP)).isZero();

      cluster.start(4);
      cluster.start(5);
      assertThat(cluster.read("get a")).isEqualTo("2");
      cluster.await("n1 to be let in", () -> voters(cluster).equals(List.of(1, 4, 5)));
      cluster.awaitEqualStates(GROUP, Set.of(1, 4, 5));
    }
  }

  @Test
  void nodesThatWaitToJoinBootstrapTheirGroupOnRequest() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 3, 1)) {
      cluster.nodes.keySet().forEach(node -> cluster.wipe(node, false));
      cluster.startAll();
      cluster.run(5_000);
      assertThat(cluster.leaderNow(GROUP)).isZero();
      for (int node : cluster.nodes.keySet()) {
        assertThat(cluster.replica(node, GROUP).getMembershipStatus())
            .isEqualTo(MembershipStatus.MEMBERSHIP_STATUS_JOINING);
        assertThat(bootstrap(cluster, node)).isTrue();
        cluster.powerLoss(node);
      }
      cluster.startAll();
      cluster.write("set a 1");
      cluster.await("the initialisation", () -> knowsBindings(cluster, cluster.awaitLeader(GROUP)));
      cluster.awaitEqualStates(GROUP);

      assertThat(bootstrap(cluster, 1)).as("it has its group").isFalse();
      cluster.kill(1);
      cluster.wipe(1, false); // also erases the bootstrap request
      cluster.start(1);
      cluster.awaitEqualStates(GROUP);
    }
  }

  private static boolean bootstrap(RuntimeCluster cluster, int node) {
    CompletableFuture<Boolean> answer = cluster.nodes.get(node).assembly().bootstrap();
    cluster.run(100);
    return answer.join();
  }

  private static MemberStatus member(RuntimeCluster cluster, int leader, int node) {
    return cluster.replica(leader, GROUP).getMembersList().stream()
        .filter(member -> member.getNode() == node)
        .findFirst()
        .orElseThrow();
  }

  /**
   * H50: one node acknowledged a write and lost its disk, and the other node with the write is
   * down. The third never received the write, and must not win with the empty node's vote.
   */
  @Test
  void aNodeThatLostItsDiskCannotHelpElectALeaderThatLacksAcknowledgedWrites() throws IOException {
    try (RuntimeCluster cluster = initialisedGroupOfThree()) {
      int leader = cluster.awaitLeader(GROUP);
      int victim = cluster.followerOf(leader);
      int behind = 6 - leader - victim;
      cluster.network.isolate(behind);
      cluster.write("set a 2");
      cluster.kill(victim);
      cluster.kill(leader);
      cluster.wipe(victim, true);
      cluster.start(victim);
      cluster.network.heal();
      cluster.run(4_000);
      assertThat(cluster.leaderNow(GROUP)).isZero();

      cluster.start(leader);
      assertThat(cluster.read("get a")).isEqualTo("2");
      cluster.awaitEqualStates(GROUP);
    }
  }
}
