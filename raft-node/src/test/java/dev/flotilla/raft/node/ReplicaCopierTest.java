package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.proto.recovery.v1.CopyFile;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.replica.ReplicaCopies;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests copying and stopping a surviving replica during recovery from a lost majority. */
final class ReplicaCopierTest {

  private static NodeRuntime node(RuntimeCluster cluster, int id) {
    return cluster.nodes.get(id).assembly();
  }

  private static ReplicaCopy await(RuntimeCluster cluster, CompletableFuture<ReplicaCopy> copy) {
    cluster.await("the copy", copy::isDone);
    return copy.join();
  }

  /**
   * Kills all nodes but one follower, which has an acknowledged but unapplied write. Returns the
   * follower's id.
   */
  private static int survivor(RuntimeCluster cluster) {
    int leader = cluster.awaitLeader(GROUP);
    int survivor = cluster.followerOf(leader);
    cluster.kill(6 - leader - survivor);
    cluster.write("set a acknowledged");
    cluster.kill(leader);
    return survivor;
  }

  private static String logOf(SimulatedDisk disk, ReplicaCopy copy) throws IOException {
    List<String> payloads = new ArrayList<>();
    for (CopyFile file : copy.getFilesList()) {
      if (file.getName().startsWith(ReplicaCopies.LOG)) {
        for (Entry entry :
            ReplicaCopies.parseEntries(
                new ReplicaCopies(disk).read(copy.getFolder(), file.getName(), 0))) {
          payloads.add(new String(entry.payload(), StandardCharsets.ISO_8859_1));
        }
      }
    }
    return String.join("\n", payloads);
  }

  @Test
  void aCopyHasTheEntriesAfterTheCommitIndex() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      int id = survivor(cluster);
      cluster.powerLoss(id);
      cluster.start(id);

      ReplicaCopy copy = await(cluster, node(cluster, id).copyReplica(GROUP, false));

      assertThat(ReplicaCopies.endOf(copy).getIndex())
          .isEqualTo(cluster.replica(id, GROUP).getLastIndex())
          .isGreaterThan(copy.getCommitIndex());
      assertThat(logOf(cluster.nodes.get(id).disk, copy)).contains("set a acknowledged");
    }
  }

  @Test
  void aPowerLossAtAnyStepOfAStopLeavesTheReplicaOrItsKeptCopy() throws IOException {
    boolean finished = false;
    for (int steps = 0; !finished; steps++) {
      try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
        int id = survivor(cluster);
        cluster.powerLoss(id);
        cluster.start(id);
        ReplicaCopy read = await(cluster, node(cluster, id).copyReplica(GROUP, false));
        CompletableFuture<ReplicaCopy> stopped = node(cluster, id).stopReplica(read);
        for (int step = 0; step < steps; step++) {
          cluster.step();
        }
        finished = stopped.isDone();
        cluster.powerLoss(id);
        cluster.start(id);

        SimulatedDisk disk = cluster.nodes.get(id).disk;
        long last = cluster.replica(id, GROUP).getLastIndex();
        if (finished || last != ReplicaCopies.endOf(read).getIndex()) {
          assertThat(last).isZero();
          assertThat(logOf(disk, new ReplicaCopies(disk).listKept().getFirst()))
              .contains("set a acknowledged");
        }
      }
    }
  }

  @Test
  void aReplicaThatHasChangedSinceItsCopyIsNotStopped() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      int id = cluster.awaitLeader(GROUP);
      cluster.write("set a 1");
      ReplicaCopy read = await(cluster, node(cluster, id).copyReplica(GROUP, false));
      cluster.write("set a 2");

      assertThatThrownBy(() -> await(cluster, node(cluster, id).stopReplica(read)))
          .hasMessageContaining("has changed since it was copied");
      assertThatThrownBy(() -> await(cluster, node(cluster, id).copyReplica(99, false)))
          .hasMessageContaining("no open replica");

      assertThat(new ReplicaCopies(cluster.nodes.get(id).disk).listKept()).isEmpty();
      cluster.write("set a 3");
    }
  }

  @Test
  @Tag("slow")
  void aFullDiskFailsTheCopyAndNotTheNode() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      int id = survivor(cluster);
      cluster.run(100);
      SimulatedDisk disk = cluster.nodes.get(id).disk;
      disk.setQuotaBytes(0);

      assertThatThrownBy(() -> await(cluster, node(cluster, id).copyReplica(GROUP, false)));

      assertThat(disk.list("copies")).isEmpty();
      disk.setQuotaBytes(Long.MAX_VALUE);
      assertThat(await(cluster, node(cluster, id).copyReplica(GROUP, false)).getFilesList())
          .isNotEmpty();
      assertThat(cluster.nodes.get(id).fatal).isEmpty();
    }
  }

  @Test
  void onlyTheFilesOfCopiesCanBeReadAndOnlyTemporaryOnesDeleted() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      int id = survivor(cluster);
      ReplicaCopy read = await(cluster, node(cluster, id).copyReplica(GROUP, false));
      ReplicaCopy kept = await(cluster, node(cluster, id).stopReplica(read));
      ReplicaCopies copies = new ReplicaCopies(cluster.nodes.get(id).disk);

      assertThatThrownBy(() -> copies.read(kept.getFolder(), "state/../../../IDENTITY", 0))
          .isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> copies.read("wal", "log/1", 0))
          .isInstanceOf(IllegalArgumentException.class);
      copies.drop(kept.getFolder());
      copies.drop("copies/..");
      copies.dropAll();
      assertThat(copies.listKept()).containsExactly(kept);
    }
  }
}
