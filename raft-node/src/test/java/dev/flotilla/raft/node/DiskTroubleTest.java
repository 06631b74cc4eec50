package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.replica.ActiveReplicas;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Disks that are full, and disks that hang. */
final class DiskTroubleTest {
  private static final int GROUP = RuntimeCluster.GROUP;
  private static final long RESERVE = 256 << 10;

  private static RuntimeCluster withAReserve() throws IOException {
    return withAReserve(new RuntimeCluster(11, 3, 1));
  }

  private static RuntimeCluster withAReserve(RuntimeCluster cluster) throws IOException {
    NodeOptions.Limits limits = RuntimeCluster.LIMITS;
    cluster.limits =
        new NodeOptions.Limits(
            limits.maxQueuedBytes(),
            limits.maxQueuedRequests(),
            limits.maxPeerBytes(),
            limits.maxEntryBytes(),
            limits.compactBytes(),
            limits.compactEntries(),
            limits.keepBytes(),
            limits.maxWalBytes(),
            limits.defaultTimeoutMillis(),
            RESERVE);
    cluster.startAll();
    for (int i = 0; i < 20; i++) {
      cluster.write("set k" + i + " 1");
    }
    return cluster;
  }

  /** Sets the node's disk quota so that {@code bytes} remain free. */
  private static void leave(RuntimeCluster cluster, int node, long bytes) {
    SimulatedDisk disk = cluster.nodes.get(node).disk;
    disk.setQuotaBytes(Long.MAX_VALUE);
    long used = Long.MAX_VALUE - disk.usableBytes();
    disk.setQuotaBytes(used + bytes);
  }

  @Test
  void aLeaderWithAFullDiskIsReplacedByAMemberWithFreeSpace() throws IOException {
    try (RuntimeCluster cluster = withAReserve()) {
      int full = cluster.awaitLeader(GROUP);
      int nearlyFull = cluster.followerOf(full);
      leave(cluster, nearlyFull, RESERVE * 3 / 2);
      cluster.run(1_100);
      leave(cluster, full, RESERVE / 2);
      int next = cluster.awaitLeaderOtherThan(full);
      assertThat(next).isNotEqualTo(nearlyFull);
      cluster.write("set k1 2");
      long term = cluster.replica(next, GROUP).getTerm();
      cluster.run(10_000);
      assertThat(cluster.replica(next, GROUP).getTerm()).as("it stays").isEqualTo(term);
    }
  }

  @Test
  void aQuiescentLeaderWithAFullDiskTransfersLeadership() throws IOException {
    RuntimeCluster many = new RuntimeCluster(11, 3, ActiveReplicas.MIN_REPLICAS);
    many.raft = RaftOptions.DEFAULT.withQuiesce(true);
    try (RuntimeCluster cluster = withAReserve(many)) {
      int full = cluster.awaitLeader(GROUP);
      cluster.run(3_000);
      leave(cluster, full, RESERVE / 2);
      cluster.run(3_500);
      assertThat(cluster.replica(full, GROUP).getLeader()).isNotIn(0, full);
    }
  }

  /** No member has free space, so the leader does not change. */
  @Test
  void aLeaderOfAFullGroupRefusesWritesServesReadsAndRecovers() throws IOException {
    try (RuntimeCluster cluster = withAReserve()) {
      int leader = cluster.awaitLeader(GROUP);
      cluster.awaitEqualStates(GROUP);
      for (int id : cluster.nodes.keySet()) {
        leave(cluster, id, RESERVE / 2);
      }
      cluster.run(10_000);
      Reply refused = cluster.awaitReply(cluster.command(leader, "set k1 2"));
      assertThat(refused.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
      assertThat(refused.getError()).isEqualTo(ErrorCode.ERROR_CODE_DISK_FULL);
      assertThat(cluster.read("get k1")).isEqualTo("1");
      assertThat(cluster.leaderNow(GROUP)).isEqualTo(leader);

      for (int id : cluster.nodes.keySet()) {
        leave(cluster, id, 100 * RESERVE);
      }
      cluster.run(1_100);
      cluster.write("set k1 3");
      cluster.awaitEqualStates(GROUP);
    }
  }

  @Test
  void writesThatFreeSpaceMayUseMostOfTheReserve() throws IOException {
    try (RuntimeCluster cluster = withAReserve()) {
      int leader = cluster.awaitLeader(GROUP);
      leave(cluster, leader, RESERVE / 2);
      cluster.run(1_100);
      Reply deleted = cluster.awaitReply(cluster.command(leader, "delete k1"));
      assertThat(deleted.getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
      assertThat(cluster.awaitReply(cluster.command(leader, "set k1 2")).getError())
          .isEqualTo(ErrorCode.ERROR_CODE_DISK_FULL);

      leave(cluster, leader, RESERVE / 8);
      cluster.run(1_100);
      assertThat(cluster.awaitReply(cluster.command(leader, "delete k2")).getError())
          .isEqualTo(ErrorCode.ERROR_CODE_DISK_FULL);
      assertThat(cluster.read("get k2")).isEqualTo("1");
    }
  }

  @Test
  void shrinkingWritesLeaveHalfTheReserveToDeletes() throws IOException {
    try (RuntimeCluster cluster = withAReserve()) {
      int leader = cluster.awaitLeader(GROUP);
      leave(cluster, leader, RESERVE * 3 / 4);
      cluster.run(1_100);
      assertThat(cluster.awaitReply(cluster.command(leader, "set shrinking 2")).getOutcome())
          .isEqualTo(Outcome.OUTCOME_APPLIED);

      leave(cluster, leader, RESERVE * 3 / 8);
      cluster.run(1_100);
      assertThat(cluster.awaitReply(cluster.command(leader, "set shrinking 1")).getError())
          .isEqualTo(ErrorCode.ERROR_CODE_DISK_FULL);
      assertThat(cluster.awaitReply(cluster.command(leader, "delete k1")).getOutcome())
          .isEqualTo(Outcome.OUTCOME_APPLIED);
    }
  }

  /**
   * The other members continue. The follower stays in the group and catches up once it has free
   * space.
   */
  @Test
  void aFollowerWithAFullDiskBlocksNoWritesAndRecovers() throws IOException {
    try (RuntimeCluster cluster = withAReserve()) {
      int leader = cluster.awaitLeader(GROUP);
      int follower = cluster.followerOf(leader);
      leave(cluster, follower, 0);
      cluster.run(1_100);
      for (int i = 0; i < 300; i++) {
        cluster.write("set k" + i % 20 + " " + i);
      }
      assertThat(cluster.leaderNow(GROUP)).isEqualTo(leader);
      assertThat(cluster.nodes.get(follower).fatal).isEmpty();

      leave(cluster, follower, 100 * RESERVE);
      cluster.awaitEqualStates(GROUP);
    }
  }

  /**
   * Votes and a new leader's first entry can be written even when every disk is completely full.
   */
  @Test
  void aGroupWithoutAnyRoomStillElectsAndServesReads() throws IOException {
    try (RuntimeCluster cluster = withAReserve()) {
      cluster.awaitEqualStates(GROUP);
      for (int id : cluster.nodes.keySet()) {
        leave(cluster, id, 0);
      }
      for (int round = 0; round < 6; round++) {
        int leader = cluster.awaitLeader(GROUP);
        cluster.nodes.get(leader).paused = true;
        cluster.awaitLeaderOtherThan(leader);
        cluster.nodes.get(leader).paused = false;
        assertThat(cluster.read("get k1")).isEqualTo("1");
      }
      assertThat(cluster.nodes.values()).allSatisfy(node -> assertThat(node.fatal).isEmpty());

      for (int id : cluster.nodes.keySet()) {
        leave(cluster, id, 100 * RESERVE);
      }
      cluster.run(1_100);
      cluster.write("set k1 2");
      cluster.awaitEqualStates(GROUP);
    }
  }

  /**
   * H25, H28: a node sends nothing while its fsync hangs, so the others elect a leader within two
   * election timeouts. When the fsync returns, the old leader must not commit new writes or serve
   * stale reads.
   */
  @Test
  void aLeaderWhoseFsyncHangsLosesItsLeadershipAndServesNothingStale() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("set a 1");
      cluster.awaitEqualStates(GROUP);
      int old = cluster.awaitLeader(GROUP);
      RuntimeCluster.Node node = cluster.nodes.get(old);
      long[] electedAfterNanos = {0};
      Map<String, Long> asked = new TreeMap<>();
      node.disk.setFaults((operation, path) -> {
        if (operation == SimulatedDisk.Operation.SYNC && path.startsWith("wal/")) {
          node.disk.setFaults(SimulatedDisk.Faults.NONE);
          node.paused = true; // the loop is blocked in this fsync; the other threads are idle
          long began = cluster.clock.nanoTime();
          int next = cluster.awaitLeaderOtherThan(old);
          electedAfterNanos[0] = cluster.clock.nanoTime() - began;
          asked.put("read", cluster.query(old, "get a"));
          asked.put("write", cluster.command(old, "set b 2"));
          Reply newer = cluster.awaitReply(cluster.command(next, "set a 3"));
          assertThat(newer.getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
          node.paused = false;
        }
      });
      long open = cluster.command(old, "set c 9");
      cluster.await("the stall", () -> asked.size() == 2);

      assertThat(electedAfterNanos[0]).isLessThan(2 * cluster.raft.electionTimeoutMaxNanos());
      Reply write = cluster.awaitReply(asked.get("write"));
      assertThat(write.getOutcome()).isNotEqualTo(Outcome.OUTCOME_APPLIED);
      // This write was sent to the followers before the fsync began, so either outcome is valid.
      Reply first = cluster.awaitReply(open);
      if (first.getOutcome() == Outcome.OUTCOME_APPLIED) {
        assertThat(cluster.read("get c")).isEqualTo("9");
      } else {
        assertThat(first.getOutcome()).isEqualTo(Outcome.OUTCOME_UNKNOWN);
      }
      Reply read = cluster.awaitReply(asked.get("read"));
      if (read.getOutcome() == Outcome.OUTCOME_APPLIED) {
        assertThat(read.getResult().toStringUtf8()).isEqualTo("3");
      }
      assertThat(cluster.read("get a")).isEqualTo("3");
      cluster.awaitEqualStates(GROUP);
      assertThat(node.fatal).isEmpty();
    }
  }
}
