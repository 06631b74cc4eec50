package dev.flotilla.raft.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.ManualClock;
import dev.flotilla.raft.env.SeededStreams;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.env.SimulatedDisk.Operation;
import dev.flotilla.raft.node.MemoryNetwork;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.raft.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SnapshotWorkerTest {
  private static final SnapshotExchange.Options OPTIONS =
      new SnapshotExchange.Options(1 << 10, 4, 0, 1_000_000_000L);

  private final SimulatedDisk disk = new SimulatedDisk();
  private final ManualClock clock = new ManualClock();
  private final List<ApplyEvent> events = new ArrayList<>();

  @Test
  void aSnapshotIsStoredAlthoughTheOneBeforeCannotBeDeleted() throws IOException {
    SnapshotStore store = new SnapshotStore(disk, "snapshots", 1);
    SnapshotWorker worker = worker(store);
    worker.publish(1, store.newStagingDirectory(), () -> {}, base(10), 0);
    worker.pass();
    disk.setFaults((operation, path) -> {
      if (operation == Operation.RENAME && path.endsWith("/10-1")) {
        throw new DiskFullException("no room for the new name");
      }
    });

    worker.publish(1, store.newStagingDirectory(), () -> {}, base(20), 0);
    worker.pass();

    assertThat(events)
        .hasSize(2)
        .allSatisfy(event -> assertThat(event).isInstanceOf(ApplyEvent.SnapshotPublished.class));
    assertThat(store.latest().orElseThrow().base()).isEqualTo(base(20));
  }

  /** The transfers of other groups run between the passes, and time out if one takes long. */
  @Test
  void aLargeCheckpointIsChecksummedInSeveralPasses() throws IOException {
    SnapshotStore store = new SnapshotStore(disk, "snapshots", 1);
    SnapshotWorker worker = worker(store);
    worker.publish(1, largeCheckpoint(store), () -> {}, base(10), 0);

    assertThat(worker.pass()).isZero();
    assertThat(events).isEmpty();
    worker.pass();

    assertThat(events).singleElement().isInstanceOf(ApplyEvent.SnapshotPublished.class);
    assertThat(store.latest().orElseThrow().bytes()).isEqualTo(6 << 20);
    assertThat(store.verify(store.latest().orElseThrow())).isTrue();
  }

  @Test
  void aReplicaCanBeDeletedWhileItsCheckpointIsChecksummed() throws IOException {
    SnapshotStore store = new SnapshotStore(disk, "snapshots", 1);
    SnapshotWorker worker = worker(store);
    worker.publish(1, largeCheckpoint(store), () -> {}, base(10), 0);
    worker.pass();

    worker.unregister(1);
    disk.deleteRecursively("snapshots");

    assertThat(worker.pass()).isEqualTo(Long.MAX_VALUE);
    assertThat(events).isEmpty();
  }

  private String largeCheckpoint(SnapshotStore store) throws IOException {
    String staging = store.newStagingDirectory();
    for (String name : List.of("a", "b")) {
      DiskFiles.write(disk, staging + "/" + name, ByteBuffer.allocate(3 << 20));
    }
    return staging;
  }

  private SnapshotWorker worker(SnapshotStore store) {
    NodeEnvironment env =
        new NodeEnvironment(
            clock, disk, new MemoryNetwork(clock, new Random(1)).port(1), new SeededStreams(1));
    SnapshotWorker worker =
        new SnapshotWorker(1, env, OPTIONS, new NodeBudget(() -> 0), recorder());
    worker.exchange().register(1, store);
    return worker;
  }

  private ApplyEvent.Listener recorder() {
    return new ApplyEvent.Listener() {
      @Override
      public void onEvent(ApplyEvent event) {
        events.add(event);
      }

      @Override
      public void onQuietEvent(ApplyEvent event) {
        events.add(event);
      }
    };
  }

  private static SnapshotMeta base(long index) {
    return new SnapshotMeta(index, 1, Membership.ofVoters(Set.of(1, 2, 3)));
  }
}
