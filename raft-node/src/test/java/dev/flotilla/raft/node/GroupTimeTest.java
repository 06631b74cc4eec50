package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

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
