package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import dev.flotilla.raft.log.WalOptions;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** H52: a node's groups share its memory, and get back what a client or a replica held. */
final class SharedMemoryTest {
  private static final int GROUPS = 12;
  private static final int VALUE_BYTES = 1 << 20;
  private static final String LARGE_WRITE = "set a " + "x".repeat(VALUE_BYTES);

  /** Returns nodes with the default limits and the least memory for their queues. */
  private static RuntimeCluster start(int nodes, int groups) throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(1, nodes, groups);
    cluster.limits = NodeOptions.Limits.DEFAULT;
    cluster.walOptions = WalOptions.DEFAULT;
    cluster.maxCommandBytes = 2 * VALUE_BYTES;
    cluster.memory = () -> new NodeMemory(0);
    cluster.startAll();
    for (int group = 1; group <= groups; group++) {
      cluster.awaitLeader(group);
    }
    cluster.run(10);
    return cluster;
  }

  private static long writeLarge(RuntimeCluster cluster, int group) {
    return cluster.client.command(cluster.nodes.get(1).assembly()::submit, group, LARGE_WRITE);
  }

  @Test
  void manyGroupsThatCatchUpShareOneWindowAndAllFinish() throws IOException {
    NodeMemory memory;
    try (RuntimeCluster cluster = start(1, GROUPS)) {
      RuntimeCluster.Node node = cluster.nodes.get(1);
      memory = node.memory;
      node.applierPaused = true;
      for (int i = 0; i < 3 * GROUPS; i++) {
        writeLarge(cluster, 1 + i % GROUPS);
        cluster.run(1);
      }

      assertThat(memory.used(Account.APPLY))
          .isBetween((long) VALUE_BYTES, memory.limit(Account.APPLY) + VALUE_BYTES);
      assertThat(memory.used(Account.LOG_CACHE))
          .isLessThanOrEqualTo(memory.limit(Account.LOG_CACHE));

      node.applierPaused = false;
      for (long id = 1; id <= cluster.client.lastId(); id++) {
        assertThat(cluster.awaitReply(id).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
      }
      node.applierPaused = true;
      writeLarge(cluster, GROUP);
      cluster.run(1);
    }
    for (Account account : Account.values()) {
      assertThat(memory.used(account)).as("%s after the node has stopped", account).isZero();
    }
  }

  @Test
  void largeRequestsToManyGroupsShareOneLimitAndLeaveRoomForASmallOne() throws IOException {
    try (RuntimeCluster cluster = start(1, GROUPS)) {
      NodeMemory memory = cluster.nodes.get(1).memory;
      for (int group = 1; group <= GROUPS; group++) {
        writeLarge(cluster, group);
      }
      long last = cluster.client.lastId();
      long small = cluster.command(1, "set b 1");

      assertThat(memory.used(Account.REQUESTS))
          .isBetween((long) VALUE_BYTES, memory.limit(Account.REQUESTS));
      assertThat(cluster.awaitReply(last).getError()).isEqualTo(ErrorCode.ERROR_CODE_OVERLOADED);
      assertThat(cluster.awaitReply(small).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
      cluster.await("all are answered", () -> memory.used(Account.REQUESTS) == 0);
    }
  }

  /** Sends as many reads of a later entry as the group's mailbox holds, with a long timeout. */
  private static RecordingClient watchInGreatNumbers(RuntimeCluster cluster) {
    RecordingClient watchers = new RecordingClient();
    watchers.send(
        cluster.nodes.get(1).assembly()::submit,
        waitingReads(GROUP, 1, cluster.limits.maxQueuedRequests()));
    cluster.run(10);
    return watchers;
  }

  private static Request[] waitingReads(int group, int keyBytes, int count) {
    Request.Builder read =
        Request.newBuilder()
            .setGroup(group)
            .setQuery(ByteString.copyFromUtf8("get " + "a".repeat(keyBytes)))
            .setConsistency(ReadConsistency.READ_CONSISTENCY_STALE)
            .setMinIndex(1_000)
            .setTimeoutMillis(600_000);
    return LongStream.range(0, count)
        .mapToObj(id -> read.setId(id).build())
        .toArray(Request[]::new);
  }

  @Test
  void waitingReadsLeaveRoomForTheWriteThatTheyWaitFor() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      cluster.awaitLeader(GROUP);
      watchInGreatNumbers(cluster);

      cluster.write("set a 1");
    }
  }

  @Test
  void theWaitingReadsOfOneGroupLeaveRoomForThoseOfAnother() throws IOException {
    try (RuntimeCluster cluster = start(1, 2)) {
      RuntimeCluster.Node node = cluster.nodes.get(1);
      for (int bytes : new int[] {16_000, 100}) {
        new RecordingClient().send(node.assembly()::submit, waitingReads(GROUP, bytes, 500));
      }
      cluster.run(10);

      new RecordingClient().send(node.assembly()::submit, waitingReads(2, 100, 1_000));
      cluster.run(10);

      assertThat(node.assembly().metrics().groups().get(2).pendingRequests()).isEqualTo(1_000);
    }
  }

  @Test
  void theWaitingReadsOfAClientThatHasLeftAreReleased() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      cluster.awaitLeader(GROUP);
      RuntimeCluster.Node node = cluster.nodes.get(1);
      RecordingClient watchers = watchInGreatNumbers(cluster);
      assertThat(node.assembly().applier().workers().getFirst().pass())
          .isLessThanOrEqualTo(1_000_000_000L);
      assertThat(node.memory.used(Account.WAITING_READS)).isPositive();

      watchers.leave();
      cluster.run(10);

      assertThat(node.assembly().metrics().groups().get(GROUP).pendingRequests()).isZero();
      assertThat(node.memory.used(Account.WAITING_READS)).isZero();
    }
  }
}
