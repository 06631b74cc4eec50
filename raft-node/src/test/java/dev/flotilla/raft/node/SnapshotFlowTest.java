package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests log compaction, and lagging followers that catch up from a snapshot. */
final class SnapshotFlowTest {
  private static final int GROUP = RuntimeCluster.GROUP;

  /**
   * Returns a three-node cluster in which the given node has been down during several compactions.
   */
  static RuntimeCluster withAFollowerFarBehind(int asleep) throws IOException {
    RuntimeCluster cluster = RuntimeCluster.ofThree();
    cluster.write("set early 1");
    if (cluster.awaitLeader(GROUP) == asleep) {
      cluster.kill(asleep);
      cluster.awaitLeaderOtherThan(asleep);
    } else {
      cluster.kill(asleep);
    }
    String value = "x".repeat(500);
    for (int i = 0; i < 300; i++) {
      cluster.write("set k" + i % 50 + " " + i + value);
    }
    assertThat(cluster.replica(cluster.awaitLeader(GROUP), GROUP).getCompactions())
        .isGreaterThanOrEqualTo(2);
    return cluster;
  }

  @Test
  void aFollowerFarBehindComesBackBySnapshotWithAnEqualState() throws IOException {
    try (RuntimeCluster cluster = withAFollowerFarBehind(3)) {
      cluster.start(3);
      cluster.awaitEqualStates(GROUP);

      ReplicaStatus back = cluster.replica(3, GROUP);
      assertThat(back.getSnapshotsInstalled()).isOne();
      assertThat(cluster.replica(cluster.awaitLeader(GROUP), GROUP).getSnapshotsSent()).isOne();
      // After the snapshot, normal log replication resumes.
      cluster.write("set later 1");
      cluster.awaitEqualStates(GROUP);
      assertThat(cluster.replica(3, GROUP).getSnapshotsInstalled()).isOne();
    }
  }

  /** H43: the leader must learn of the failure, or it waits for this snapshot for ever. */
  @Test
  @Tag("slow")
  void aSnapshotWithoutRoomForItsFolderIsTriedAgain() throws IOException {
    try (RuntimeCluster cluster = withAFollowerFarBehind(3)) {
      SimulatedDisk disk = cluster.nodes.get(cluster.awaitLeader(GROUP)).disk;
      disk.setFaults((operation, path) -> {
        if (operation == SimulatedDisk.Operation.CREATE_DIRECTORY) {
          throw new DiskFullException("no room for " + path);
        }
      });
      cluster.start(3);
      cluster.run(2_000);
      assertThat(cluster.replica(3, GROUP).getSnapshotsInstalled()).isZero();

      disk.setFaults(SimulatedDisk.Faults.NONE);

      cluster.awaitEqualStates(GROUP);
      assertThat(cluster.replica(3, GROUP).getSnapshotsInstalled()).isOne();
    }
  }

  @Test
  @Tag("slow")
  void aCheckpointWithoutRoomLeavesNoFolder() throws IOException {
    try (RuntimeCluster cluster = withAFollowerFarBehind(3)) {
      SimulatedDisk disk = cluster.nodes.get(cluster.awaitLeader(GROUP)).disk;
      List<String> started = new ArrayList<>();
      disk.setFaults((operation, path) -> {
        if (operation == SimulatedDisk.Operation.WRITE && path.contains("staging-")) {
          started.add(path);
          throw new DiskFullException("no room for " + path);
        }
      });
      cluster.start(3);
      cluster.run(2_000);
      disk.setFaults(SimulatedDisk.Faults.NONE);
      cluster.awaitEqualStates(GROUP);

      assertThat(started).isNotEmpty().allSatisfy(path -> assertThat(disk.exists(path)).isFalse());
    }
  }

  @Test
  void aFollowerComesBackBySnapshotWhileWritesGoOn() throws IOException {
    try (RuntimeCluster cluster = withAFollowerFarBehind(3)) {
      cluster.start(3);
      String value = "y".repeat(500);
      for (int i = 0; i < 300; i++) {
        cluster.write("set k" + i % 50 + " " + i + value);
      }
      cluster.awaitEqualStates(GROUP);
      // H43: the follower must not be sent an endless series of snapshots.
      assertThat(cluster.replica(3, GROUP).getSnapshotsInstalled()).isBetween(1L, 2L);
    }
  }

  @Test
  void aSnapshotThatALowRateLimitSlowsIsNotOvertakenByCompaction() throws IOException {
    try (RuntimeCluster cluster = duringASlowSnapshot()) {
      overwrite(cluster, 200);
      cluster.await(
          "the follower has caught up",
          120_000,
          () -> {
            cluster.run(1_000);
            return cluster.replica(3, GROUP).getSnapshotsInstalled() > 0;
          });
      cluster.run(1_000);

      assertThat(cluster.statesAreEqual(GROUP)).isTrue();
    }
  }

  /** Each flush creates an SST file, and too many of them stall writes. */
  @Test
  void aLogThatASnapshotKeepsOverItsLimitDoesNotCauseAFlushEverySecond() throws IOException {
    try (RuntimeCluster cluster = duringASlowSnapshot()) {
      overwrite(cluster, 2_200);
      int leader = cluster.awaitLeader(GROUP);
      RegisterMachine machine = cluster.nodes.get(leader).machines.get(GROUP);
      int before = machine.flushes;

      cluster.run(6_000);

      assertThat(cluster.status(leader).getWalBytes())
          .isGreaterThan(RuntimeCluster.LIMITS.maxWalBytes());
      assertThat(machine.flushes - before).isLessThanOrEqualTo(2);
    }
  }

  @Test
  void aLargeGroupKeepsItsLogForAnAbsentFollowerUpToTheLimit() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("set early 1");
      int leader = cluster.awaitLeader(GROUP);
      int follower = cluster.followerOf(leader);
      cluster.nodes.get(leader).machines.get(GROUP).size = new StateMachine.Size(1, 1L << 30);
      cluster.kill(follower);
      overwrite(cluster, 300);
      cluster.run(65_000); // a quiet node trims its log early

      cluster.start(follower);
      cluster.awaitEqualStates(GROUP);
      assertThat(cluster.replica(follower, GROUP).getSnapshotsInstalled()).isZero();

      cluster.kill(follower);
      overwrite(cluster, 2_200);
      cluster.run(2_000);
      assertThat(cluster.status(leader).getWalBytes())
          .isLessThan(RuntimeCluster.LIMITS.maxWalBytes());
    }
  }

  /** Node 3 is receiving a snapshot that takes more than a minute. */
  private static RuntimeCluster duringASlowSnapshot() throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(1, 3, 1);
    cluster.snapshots = new SnapshotExchange.Options(256, 4, 360, 2_000_000_000L);
    cluster.startAll().write("set early 1");
    cluster.kill(3);
    cluster.awaitLeaderOtherThan(3);
    overwrite(cluster, 300);
    cluster.start(3);
    cluster.run(1_000);
    return cluster;
  }

  private static void overwrite(RuntimeCluster cluster, int writes) {
    for (int i = 0; i < writes; i++) {
      cluster.write("set k" + i % 50 + " " + i + "x".repeat(500));
    }
  }

  @Test
  void compactionGivesSegmentsBackOnLeadersAndFollowersAlike() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      String value = "x".repeat(1_000);
      for (int i = 0; i < 500; i++) {
        cluster.write("set k" + i % 20 + " " + i + value);
      }
      cluster.awaitEqualStates(GROUP);

      for (int id : cluster.nodes.keySet()) {
        assertThat(cluster.status(id).getWalBytes()).isLessThan(200 << 10);
        assertThat(cluster.replica(id, GROUP).getCompactions()).isPositive();
        assertThat(cluster.replica(id, GROUP).getFirstIndex()).isGreaterThan(1);
      }
    }
  }

  /**
   * H53: a group that writes too little to trigger compaction must not block truncation of the
   * node's shared WAL.
   */
  @Test
  void aQuietGroupIsCompactedWhenTheNodesLogIsOverItsLimit() throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(1, 1, 2);
    cluster.limits =
        new NodeOptions.Limits(
            1 << 20, 1_000, 8 << 20, 16 << 10, 64 << 10, 10_000, 0, 256 << 10, 2_000, 0);
    try (cluster) {
      cluster.startAll();
      cluster.awaitLeader(1);
      cluster.awaitLeader(2);
      NodeRuntime node = cluster.nodes.get(1).assembly();
      cluster.awaitReply(cluster.client.command(node::submit, 2, "set quiet 1"));
      String value = "x".repeat(1_000);
      for (int i = 0; i < 1_000; i++) {
        cluster.awaitReply(cluster.client.command(node::submit, 1, "set k" + i % 20 + " " + value));
      }
      cluster.run(2_500);
      cluster.awaitReply(cluster.client.command(node::submit, 1, "set k " + value));

      assertThat(cluster.replica(1, 2).getCompactions()).isPositive();
      assertThat(cluster.status(1).getWalBytes()).isLessThan(300 << 10);
    }
  }

  @Test
  void aNodeThatHasBecomeQuietGivesBackItsLog() throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(1, 1, 2);
    cluster.limits =
        new NodeOptions.Limits(
            1 << 20, 1_000, 8 << 20, 16 << 10, 64 << 10, 10_000, 0, 64 << 20, 2_000, 0);
    try (cluster) {
      cluster.startAll();
      cluster.awaitLeader(1);
      cluster.awaitLeader(2);
      NodeRuntime node = cluster.nodes.get(1).assembly();
      cluster.awaitReply(cluster.client.command(node::submit, 2, "set quiet 1"));
      for (int i = 0; i < 300; i++) {
        cluster.awaitReply(cluster.client.command(node::submit, 1, "set k " + "x".repeat(1_000)));
      }
      long full = cluster.status(1).getWalBytes();

      cluster.run(62_000);

      assertThat(cluster.status(1).getWalBytes()).isLessThan(full / 4);
    }
  }

  @Test
  @Tag("slow")
  void aSnapshotThatHasServedIsDeleted() throws IOException {
    try (RuntimeCluster cluster = withAFollowerFarBehind(3)) {
      cluster.start(3);
      cluster.awaitEqualStates(GROUP);
      List<String> retired = new ArrayList<>();
      cluster
          .nodes
          .get(3)
          .disk
          .setFaults((_, path) -> {
            if (path.contains("deleted-")) {
              retired.add(path);
            }
          });
      cluster.write("set later 1");

      cluster.run(62_000);

      assertThat(retired).isNotEmpty();
      cluster.kill(3);
      cluster.start(3);
      cluster.awaitEqualStates(GROUP);
      assertThat(cluster.replica(3, GROUP).getSnapshotsInstalled()).isZero();
    }
  }
}
