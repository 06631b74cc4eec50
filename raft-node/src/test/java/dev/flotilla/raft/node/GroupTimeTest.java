package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.raft.v1.RaftMessage;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a time to live means while nodes stop, start, and disagree about the time (H57). */
final class GroupTimeTest {
  private static final long DAY_MILLIS = 86_400_000;

  @Test
  void timePassesWhileTheWholeGroupIsDown() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("ttl old v 20000");
      stopFor(cluster, 25_000);

      assertThat(cluster.read("get old")).isEmpty();
    }
  }

  @Test
  void aKeySetAfterGroupDowntimeGetsItsFullTtl() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("set a 1");
      stopFor(cluster, 25_000);
      cluster.write("ttl young v 10000");

      cluster.run(9_000);
      assertThat(cluster.read("get young")).isEqualTo("v");
      cluster.run(1_500);
      assertThat(cluster.read("get young")).isEmpty();
    }
  }

  @Test
  void oneWrongWallClockMovesNothingUnderAnyLeader() throws IOException {
    for (long wrongMillis : new long[] {10 * DAY_MILLIS, -10 * DAY_MILLIS}) {
      try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
        cluster.write("set a 1");
        int leader = cluster.awaitLeader(RuntimeCluster.GROUP);
        cluster.nodes.get(leader).wallAheadMillis = wrongMillis;
        livesTwoSeconds(cluster, "first");

        cluster.kill(leader);
        cluster.awaitLeaderOtherThan(leader);
        cluster.start(leader);
        cluster.awaitEqualStates(RuntimeCluster.GROUP);
        livesTwoSeconds(cluster, "second");
      }
    }
  }

  @Test
  void anExpiredKeyStaysAbsentAfterAFailover() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("ttl k v 60000");
      int leader = cluster.awaitLeader(RuntimeCluster.GROUP);
      // All clocks are an hour ahead for a moment, in which one read is answered.
      cluster.nodes.values().forEach(node -> node.wallAheadMillis = 3_600_000);
      cluster.await("the key's end", () -> cluster.read("get k").isEmpty());
      cluster.nodes.values().forEach(node -> node.wallAheadMillis = 0);
      cluster.kill(leader);

      cluster.awaitLeaderOtherThan(leader);

      assertThat(cluster.read("get k")).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(
      names = {"READ_CONSISTENCY_LINEARIZABLE", "READ_CONSISTENCY_LEASE", "READ_CONSISTENCY_STALE"})
  void aKeyDoesNotExpireWhileAnEarlierRenewalIsUncommitted(ReadConsistency consistency)
      throws IOException {
    try (RuntimeCluster cluster = withLeases()) {
      cluster.write("ttl k v 100");
      int leader = cluster.awaitLeader(RuntimeCluster.GROUP);
      cluster.network.loses = RaftMessage::hasAppendEntries;
      long renewal = cluster.command(leader, "persist k");
      cluster.run(1_500);

      assertThat(read(cluster, leader, consistency)).isEqualTo("v");

      cluster.network.loses = _ -> false;
      assertThat(cluster.awaitReply(renewal).getResult().toStringUtf8()).isEqualTo("v");
    }
  }

  @Test
  void aFollowerThatLacksARenewalDoesNotLetTheKeyExpire() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("ttl k v 200");
      cluster.awaitEqualStates(RuntimeCluster.GROUP);
      int follower = cluster.followerOf(cluster.awaitLeader(RuntimeCluster.GROUP));
      cluster.network.isolate(follower);
      cluster.write("persist k");
      cluster.run(300);

      assertThat(read(cluster, follower, ReadConsistency.READ_CONSISTENCY_STALE)).isEqualTo("v");
    }
  }

  @Test
  void anExpiredKeyStaysAbsentForTheNextLeadersLeaseReads() throws IOException {
    try (RuntimeCluster cluster = withLeases()) {
      // No tick removes the key, as when it waits behind many others that have expired.
      cluster.nodes.values().forEach(node -> node.machines.get(RuntimeCluster.GROUP).ticks = false);
      cluster.write("ttl k v 100");
      int leader = cluster.awaitLeader(RuntimeCluster.GROUP);
      cluster.await("the key's end", () -> cluster.read("get k").isEmpty());
      cluster.kill(leader);
      int next = cluster.awaitLeaderOtherThan(leader);
      cluster.run(20);

      assertThat(read(cluster, next, ReadConsistency.READ_CONSISTENCY_LEASE)).isEmpty();
    }
  }

  private static RuntimeCluster withLeases() throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(1, 3, 1);
    cluster.raft = RuntimeCluster.WITH_LEASES;
    return cluster.startAll();
  }

  private static String read(RuntimeCluster cluster, int node, ReadConsistency consistency) {
    Reply reply =
        cluster.awaitReply(
            cluster.client.query(
                cluster.nodes.get(node).assembly()::submit,
                RuntimeCluster.GROUP,
                "get k",
                consistency,
                0));
    assertThat(reply.getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    return reply.getResult().toStringUtf8();
  }

  private static void livesTwoSeconds(RuntimeCluster cluster, String key) {
    cluster.write("ttl " + key + " v 2000");
    cluster.run(1_600);
    assertThat(cluster.read("get " + key)).isEqualTo("v");
    cluster.run(800);
    assertThat(cluster.read("get " + key)).isEmpty();
  }

  private static void stopFor(RuntimeCluster cluster, long millis) throws IOException {
    cluster.nodes.keySet().forEach(cluster::kill);
    cluster.clock.advanceMillis(millis);
    cluster.startAll();
  }

  @Test
  void theLeaderReportsHowFarItsTimeIsAheadOfCorrectedClocks() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("set a 1");
      int leader = cluster.awaitLeader(RuntimeCluster.GROUP);
      cluster.nodes.get(leader).wallAheadMillis = -DAY_MILLIS;
      cluster.run(2_000);
      assertThat(cluster.status(leader).getReplicas(0).getTimeAheadMillis())
          .as("one wrong clock")
          .isZero();

      cluster.nodes.values().forEach(node -> node.wallAheadMillis = 30 * DAY_MILLIS);
      cluster.run(2_000);
      cluster.write("set a 2");
      cluster.nodes.values().forEach(node -> node.wallAheadMillis = 0);
      cluster.run(16_000);
      assertThat(30 * DAY_MILLIS - cluster.status(leader).getReplicas(0).getTimeAheadMillis())
          .as("it loses an eighth of the time")
          .isBetween(1_800L, 2_200L);
    }
  }
}
