package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.apply.Applier;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.core.RaftOptions;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ApplyWindowTest {
  private static final int CACHE_BYTES = 2 << 20;
  private static final int VALUE_BYTES = 60_000;

  @Test
  void aSlowFollowerQueuesAboutAsMuchAsTheLogCacheHolds() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 3, 1)) {
      cluster.raft = withSmallCache(RaftOptions.DEFAULT);
      cluster.startAll();
      RuntimeCluster.Node slow = cluster.nodes.get(cluster.followerOf(cluster.awaitLeader(GROUP)));
      long before = slow.machines.get(GROUP).applied().index();
      slow.applierPaused = true;
      for (int i = 0; i < 2 * CACHE_BYTES / VALUE_BYTES; i++) {
        cluster.write("set a " + "x".repeat(VALUE_BYTES));
      }

      slow.assembly().applier().workers().forEach(ApplyExecutor.Worker::pass);
      long queued = slow.machines.get(GROUP).applied().index() - before;
      assertThat(queued * VALUE_BYTES).isLessThan(CACHE_BYTES + Applier.PAGE_BYTES);

      slow.applierPaused = false;
      cluster.awaitEqualStates(GROUP);
    }
  }

  /** H52: a tick entry is only a few bytes, but its expiry sweep reads and deletes many records. */
  @Test
  void aSlowFollowerQueuesFewEntriesHoweverSmallTheyAre() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 3, 1)) {
      cluster.startAll();
      RuntimeCluster.Node slow = cluster.nodes.get(cluster.followerOf(cluster.awaitLeader(GROUP)));
      long before = slow.machines.get(GROUP).applied().index();
      slow.applierPaused = true;
      for (int i = 0; i < 300; i++) {
        cluster.write("set a " + i);
      }

      slow.assembly().applier().workers().forEach(ApplyExecutor.Worker::pass);
      assertThat(slow.machines.get(GROUP).applied().index() - before).isBetween(1L, 128L);

      slow.applierPaused = false;
      cluster.awaitEqualStates(GROUP);
    }
  }

  private static RaftOptions withSmallCache(RaftOptions base) {
    return new RaftOptions(
        base.heartbeatNanos(),
        base.electionTimeoutMinNanos(),
        base.electionTimeoutMaxNanos(),
        base.leaderLostElectionNanos(),
        base.maxAppendBytes(),
        base.maxInflightBytes(),
        base.maxInflightAppends(),
        base.maxUncommittedBytes(),
        CACHE_BYTES,
        base.transferTimeoutNanos(),
        base.leaseReads(),
        base.leaseMarginNanos(),
        base.quiesce());
  }
}
