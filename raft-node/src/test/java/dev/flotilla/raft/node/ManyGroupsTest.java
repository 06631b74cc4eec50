package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.core.RaftOptions;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that groups which share nodes, disks and connections elect and monitor their leaders
 * independently.
 */
final class ManyGroupsTest {
  private static final int GROUPS = 12;

  private static boolean isLedByAnother(RuntimeCluster cluster, int group, int old) {
    return cluster.nodes.keySet().stream()
        .anyMatch(
            node -> node != old && cluster.replica(node, group).getRole() == Role.ROLE_LEADER);
  }

  private static void transferLeadership(RuntimeCluster cluster, int group, int target) {
    cluster
        .nodes
        .get(cluster.awaitLeader(group))
        .assembly()
        .transferLeadership(
            TransferLeadershipRequest.newBuilder().setGroup(group).setTarget(target).build());
    cluster.await("the target to lead", () -> cluster.leaderNow(group) == target);
  }

  /**
   * H55: each heartbeat carries its group, term and commit index. If a node's replica of one group
   * fails, the node's heartbeats for another group must not suppress the election.
   */
  @Test
  void h55TheHeartbeatsOfOneGroupKeepNoOtherGroupsLeaderAlive() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(5, 3, 2)) {
      cluster.startAll();
      int leader = cluster.awaitLeader(1);
      if (cluster.awaitLeader(2) != leader) {
        transferLeadership(cluster, 2, leader);
      }
      long term = cluster.replica(leader, 2).getTerm();
      cluster.query(leader, "get"); // a malformed query, which fails only this replica
      cluster.await(
          "a replica that stops", () -> cluster.replica(leader, 1).getRole() == Role.ROLE_FAILED);
      cluster.await("another leader", 3_000, () -> isLedByAnother(cluster, 1, leader));
      assertThat(cluster.replica(leader, 2).getRole()).isEqualTo(Role.ROLE_LEADER);
      assertThat(cluster.replica(leader, 2).getTerm()).isEqualTo(term);
      cluster.write("set a 1");
    }
  }

  private static long leaders(RuntimeCluster cluster) {
    return cluster.nodes.values().stream()
        .filter(RuntimeCluster.Node::isUp)
        .flatMap(node -> cluster.status(node.id).getReplicasList().stream())
        .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
        .count();
  }

  private static void awaitLeaders(RuntimeCluster cluster, int groups, int withinMillis) {
    long deadlineNanos = cluster.clock.nanoTime() + withinMillis * 1_000_000L;
    while (cluster.clock.nanoTime() < deadlineNanos && leaders(cluster) != groups) {
      cluster.run(100);
    }
    assertThat(leaders(cluster)).as("leaders after %s ms", withinMillis).isEqualTo(groups);
  }

  /** Persisting the votes of all groups takes longer than an election timeout. */
  @Test
  @Tag("slow")
  void allGroupsFindLeadersOnADiskWithSlowSyncs() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(7, 3, 128)) {
      cluster.syncNanos = 8_000_000;
      cluster.raft = RaftOptions.DEFAULT.withQuiesce(true);
      cluster.startAll();
      awaitLeaders(cluster, 128, 12_000);
      cluster.run(500);
      cluster.kill(1);
      awaitLeaders(cluster, 128, 5_000);
    }
  }

  /** Twelve groups on three nodes, idle for ten seconds. */
  private static RuntimeCluster quiescent(long seed) throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(seed, 3, GROUPS);
    cluster.raft = RaftOptions.DEFAULT.withQuiesce(true);
    cluster.startAll();
    groups().forEach(cluster::awaitLeader);
    cluster.run(10_000);
    return cluster;
  }

  private static IntStream groups() {
    return IntStream.rangeClosed(1, GROUPS);
  }

  private static List<Long> terms(RuntimeCluster cluster) {
    return groups().mapToObj(group -> cluster.replica(1, group).getTerm()).toList();
  }

  @Test
  void quiescentGroupsSendLittleAndKeepTheirLeaders() throws IOException {
    try (RuntimeCluster cluster = quiescent(6)) {
      List<Long> terms = terms(cluster);
      long sent = cluster.network.sentBy(1);
      cluster.run(20_000);
      assertThat((cluster.network.sentBy(1) - sent) / 20).as("batches a second").isLessThan(16);
      cluster.write("set a 1");
      cluster.run(1_000);
      assertThat(cluster.read("get a")).isEqualTo("1");
      assertThat(cluster.statesAreEqual(1)).isTrue();
      assertThat(terms(cluster)).isEqualTo(terms);
    }
  }

  /** H56: missing keep-alives reveal a failed node as quickly as missing heartbeats would. */
  @Test
  void h56IdleGroupsMissALeaderThatIsGoneWithoutASign() throws IOException {
    try (RuntimeCluster cluster = quiescent(6)) {
      int gone = cluster.leaderNow(1);
      cluster.network.isolate(gone);
      cluster.run(1_200);
      assertThat(groups())
          .allMatch(group -> isLedByAnother(cluster, group, gone))
          .noneMatch(group -> cluster.replica(gone, group).getRole() == Role.ROLE_LEADER);
    }
  }

  /** H55: the node's keep-alives continue, but must not hide that its replica has stopped. */
  @Test
  void h55AnIdleLeaderThatStopsIsMissedWithinAnElectionTimeout() throws IOException {
    try (RuntimeCluster cluster = quiescent(6)) {
      int leader = cluster.leaderNow(1);
      cluster.write("set a 1");
      cluster.run(300);
      // A stale read sends no Raft messages, and this malformed one fails the state machine.
      Request.Builder read =
          Request.newBuilder()
              .setId(cluster.client.nextId())
              .setGroup(1)
              .setQuery(ByteString.copyFromUtf8("get"))
              .setConsistency(ReadConsistency.READ_CONSISTENCY_STALE);
      RequestBatch batch = RequestBatch.newBuilder().addRequests(read).build();
      cluster.nodes.get(leader).assembly().submit(cluster.client, batch);
      cluster.run(1_200);
      assertThat(cluster.replica(leader, 1).getRole()).isEqualTo(Role.ROLE_FAILED);
      assertThat(isLedByAnother(cluster, 1, leader)).isTrue();
    }
  }

  @Test
  void theDeadlinesOfAnsweredRequestsDoNotKeepTheLoopBusy() throws IOException {
    try (RuntimeCluster cluster = quiescent(7)) {
      cluster.write("set a 1");
      cluster.read("get a");
      cluster.run(10_000);
      NodeLoop loop = cluster.nodes.get(cluster.leaderNow(1)).assembly().loop();
      assertThat(loop.pass()).as("nanoseconds until the next pass").isPositive();
    }
  }

  @Test
  void aQuiescentLeaderTransfersItsLeadership() throws IOException {
    try (RuntimeCluster cluster = quiescent(8)) {
      int target = cluster.followerOf(cluster.leaderNow(1));
      transferLeadership(cluster, 1, target);
      cluster.run(10_000);
      assertThat(cluster.leaderNow(1)).isEqualTo(target);
    }
  }
}
