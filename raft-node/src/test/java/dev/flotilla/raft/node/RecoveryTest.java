package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.snapshot.SnapshotStore;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests how a node handles disk failures and recovers from its disk after a crash. */
final class RecoveryTest {
  private static final int GROUP = RuntimeCluster.GROUP;

  @Test
  void everythingAcknowledgedSurvivesAPowerLossOfAllNodes() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      for (int life = 0; life < 5; life++) {
        for (int i = 0; i < 20; i++) {
          cluster.write("set k" + i + " " + life);
        }
        for (int id : cluster.nodes.keySet()) {
          cluster.powerLoss(id);
        }
        for (int id : cluster.nodes.keySet()) {
          cluster.start(id);
        }
        for (int i = 0; i < 20; i++) {
          assertThat(cluster.read("get k" + i)).isEqualTo("" + life);
        }
      }
      cluster.awaitEqualStates(GROUP);
    }
  }

  /**
   * H32: the first failed fsync stops the node, and no write that the fsync covered is
   * acknowledged.
   */
  @Test
  void aFailedFsyncStopsTheNodeWith70AndAcknowledgesNothing() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("set a 1");
      int leader = cluster.awaitLeader(GROUP);
      cluster.run(100);
      cluster.nodes.get(leader).disk.setFaults(RecoveryTest::failSyncs);
      long command = cluster.command(leader, "set a 2");
      cluster.step();

      Reply reply = cluster.client.reply(command);
      assertThat(reply.getOutcome()).isEqualTo(Outcome.OUTCOME_UNKNOWN);
      assertThat(reply.getError()).isEqualTo(ErrorCode.ERROR_CODE_REPLICA_FAILED);
      assertThat(cluster.nodes.get(leader).fatal)
          .singleElement()
          .asString()
          .startsWith("70 ")
          .contains("disk");
      cluster.nodes.get(leader).disk.setFaults(SimulatedDisk.Faults.NONE);
      long later = cluster.command(leader, "set a 3");
      cluster.run(1);
      assertThat(cluster.client.reply(later).getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
      // H25: a node with a failed disk stops leading, and the others continue without it.
      cluster.awaitNewLeaderWhile(leader);
      cluster.powerLoss(leader);
      cluster.start(leader);
      cluster.awaitEqualStates(GROUP);
    }
  }

  /**
   * Found by the simulator, seed 7009634: the node kept running until its current WAL segment was
   * full.
   */
  @Test
  void aDiskThatFailsInTheBackgroundStopsTheNodeAtOnce() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      int leader = cluster.awaitLeader(GROUP);
      SimulatedDisk disk = cluster.nodes.get(leader).disk;
      AtomicBoolean failed = new AtomicBoolean();
      disk.setFaults((operation, path) -> {
        if (operation == SimulatedDisk.Operation.RENAME && path.contains(".wal")) {
          failed.set(true);
          throw new IOException("input/output error");
        }
      });
      for (int i = 0; i < 10_000 && !failed.get(); i++) {
        cluster.command(leader, "set k" + i + " " + "v".repeat(200));
        cluster.step();
      }
      assertThat(failed).isTrue();
      disk.setFaults(SimulatedDisk.Faults.NONE);
      cluster.awaitNewLeaderWhile(leader);
      assertThat(cluster.nodes.get(leader).fatal)
          .singleElement()
          .asString()
          .startsWith("70 ")
          .contains("disk");
    }
  }

  private static void failSyncs(SimulatedDisk.Operation operation, String path) throws IOException {
    if (operation == SimulatedDisk.Operation.SYNC) {
      throw new IOException("input/output error");
    }
  }

  /**
   * H42: the log is reset before a snapshot is installed. After a crash in between, startup
   * completes the installation.
   */
  @Test
  void aCrashBetweenEmptyingTheLogAndInstallingTheSnapshotIsRedone() throws IOException {
    try (RuntimeCluster cluster = SnapshotFlowTest.withAFollowerFarBehind(3)) {
      cluster.start(3);
      cluster.nodes.get(3).applierPaused = true;
      cluster.await(
          "the log to begin after the snapshot",
          () -> cluster.replica(3, GROUP).getFirstIndex() > 1);
      assertThat(cluster.nodes.get(3).machines.get(GROUP).installs).isZero();
      cluster.nodes.get(3).disk.crash(new SplittableRandom(3));
      cluster.powerLoss(3);
      cluster.nodes.get(3).applierPaused = false;
      cluster.start(3);

      assertThat(cluster.nodes.get(3).machines.get(GROUP).installs).isOne();
      cluster.awaitEqualStates(GROUP);
    }
  }

  /** A newer snapshot had arrived, and the log was not emptied for it yet. */
  @Test
  void recoveryInstallsTheLogsBaseSnapshotDespiteANewerOne() throws IOException {
    try (RuntimeCluster cluster = SnapshotFlowTest.withAFollowerFarBehind(3)) {
      cluster.start(3);
      cluster.nodes.get(3).applierPaused = true;
      cluster.await(
          "the log to begin after the snapshot",
          () -> cluster.replica(3, GROUP).getFirstIndex() > 1);
      long incarnation = cluster.replica(3, GROUP).getIncarnation();
      cluster.powerLoss(3);
      SnapshotStore store =
          new SnapshotStore(cluster.nodes.get(3).disk, "groups/g" + GROUP + "/snapshots", GROUP);
      SnapshotMeta base = store.latest().orElseThrow().base();
      store.publish(
          store.newStagingDirectory(),
          new SnapshotMeta(base.index() + 1_000, base.term(), base.membership()),
          0);
      cluster.nodes.get(3).applierPaused = false;
      cluster.start(3);

      assertThat(cluster.nodes.get(3).machines.get(GROUP).installs).isOne();
      assertThat(cluster.replica(3, GROUP).getIncarnation()).isEqualTo(incarnation);
    }
  }
}
