package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.proto.source.v1.FileRange;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.backup.PinnedCheckpoints;
import dev.flotilla.raft.env.ManualClock;
import dev.flotilla.raft.env.SeededStreams;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class PinnedCheckpointsTest {
  private static final long MIN_FREE = 1 << 20;

  private final ManualClock clock = new ManualClock();
  private RuntimeCluster cluster;
  private SimulatedDisk disk;
  private PinnedCheckpoints checkpoints;

  @BeforeEach
  void start() throws IOException {
    cluster = new RuntimeCluster(1, 1, 1).startAll();
    cluster.write("set a first");
    disk = cluster.nodes.get(1).disk;
    checkpoints = checkpoints();
  }

  private PinnedCheckpoints checkpoints() throws IOException {
    NodeEnvironment env =
        new NodeEnvironment(
            clock,
            disk,
            new MemoryNetwork(clock, new SeededStreams(1).stream("net")).port(1),
            new SeededStreams(1));
    return new PinnedCheckpoints(cluster.backup(1), env, MIN_FREE, Runnable::run);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private OpenedCheckpoint open(int group, long minIndex) throws IOException {
    return cluster.await(
        checkpoints.open(
            OpenCheckpointRequest.newBuilder().setGroup(group).setMinIndex(minIndex).build()));
  }

  private static FileRange whole(OpenedCheckpoint checkpoint) {
    return FileRange.newBuilder()
        .setCheckpoint(checkpoint.getId())
        .setName(checkpoint.getFiles(0).getName())
        .setLength((int) checkpoint.getFiles(0).getSizeBytes())
        .build();
  }

  private List<String> folders() throws IOException {
    return disk.list(PinnedCheckpoints.DIRECTORY);
  }

  @Test
  void aCheckpointOutlivesLaterWritesAndItsReplica() throws IOException {
    long hash = cluster.hashedReplica(1, GROUP).getStateHash();
    OpenedCheckpoint checkpoint = open(GROUP, 0);
    assertThat(checkpoint.getStateHash()).isEqualTo(hash);
    assertThat(cluster.write("set a second").getIndex()).isEqualTo(checkpoint.getIndex() + 1);
    cluster.await(cluster.nodes.get(1).assembly().deleteReplica(GROUP, 0));
    assertThat(checkpoints.read(whole(checkpoint)).toStringUtf8())
        .contains("first")
        .doesNotContain("second");
  }

  @Test
  void aCheckpointIsReleasedAfterItsIdleTimeout() throws IOException {
    OpenedCheckpoint silent = open(GROUP, 0);
    OpenedCheckpoint read = open(GROUP, 0);
    clock.advanceNanos(PinnedCheckpoints.IDLE_TIMEOUT_NANOS - 1);
    checkpoints.sha256(whole(read));
    checkpoints.expire();
    assertThat(folders()).hasSize(2);
    clock.advanceNanos(1);
    checkpoints.expire();
    assertThat(folders()).containsExactly(Long.toHexString(read.getId()));
    assertThatThrownBy(() -> checkpoints.read(whole(silent))).hasMessageContaining("released");
  }

  @Test
  void aNearlyFullDiskReleasesCheckpointsAndRefusesNewOnes() throws IOException {
    open(GROUP, 0);
    disk.setQuotaBytes(MIN_FREE);
    checkpoints.expire();
    assertThat(folders()).isEmpty();
    assertThatThrownBy(() -> open(GROUP, 0)).hasMessageContaining("nearly full");
  }

  @Test
  void checkpointsAreLimitedPerGroupAndDeletedOnRestart() throws IOException {
    for (int i = 0; i < PinnedCheckpoints.MAX_PER_GROUP; i++) {
      open(GROUP, 0);
    }
    assertThatThrownBy(() -> open(GROUP, 0)).hasMessageContaining("already");
    checkpoints = checkpoints();
    assertThat(folders()).isEmpty();
  }

  @Test
  void aRefusalLeavesNothingAndStopsNoReplica() throws IOException {
    assertThatThrownBy(() -> open(GROUP, 1_000)).hasMessageContaining("has not applied 1000");
    assertThatThrownBy(() -> open(7, 0)).hasMessageContaining("no working replica");
    assertThat(folders()).isEmpty();
    assertThat(checkpoints.count()).isZero();
    cluster.write("set a second");
  }

  @Test
  void rangesOutsideTheCheckpointsFilesAreRefused() throws IOException {
    FileRange whole = whole(open(GROUP, 0));
    for (FileRange.Builder wrong :
        List.of(
            whole.toBuilder().setOffset(1),
            whole.toBuilder().setOffset(-1),
            whole.toBuilder().setOffset(Long.MAX_VALUE),
            whole.toBuilder().setLength(-1),
            whole.toBuilder().setName("../" + whole.getName()))) {
      assertThatThrownBy(() -> checkpoints.read(wrong.build()))
          .hasMessageContaining("within a file");
    }
  }
}
