package dev.flotilla.backup.restore;

import static dev.flotilla.backup.restore.RecordedCluster.META;
import static dev.flotilla.backup.restore.RecordedCluster.START_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.seed.SeedDistributor;
import dev.flotilla.backup.seed.SeedFiles;
import dev.flotilla.backup.seed.SeedNode;
import dev.flotilla.backup.seed.SeedNodeException;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.replica.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests the restore command's calls against fake nodes that store real {@link Seeds} but run no
 * replicas.
 */
final class RestoreTargetTest {
  private static final ClusterState FOUNDED = RecordedCluster.genesis(2).state();
  private static final List<SeedFiles> FIRST = seeds(START_MILLIS + 1);
  private static final List<SeedFiles> SECOND = seeds(START_MILLIS + 2);

  private final List<Integer> foundingOrder = new ArrayList<>();
  private List<Node> nodes = List.of(new Node(1), new Node(2));
  private int callsLeft = Integer.MAX_VALUE;

  private static List<SeedFiles> seeds(long nowMillis) {
    Workspace workspace = RecordedCluster.workspace();
    try {
      return Rebuild.of(
              RecordedCluster.of(2).replay(workspace),
              FOUNDED,
              RecordedCluster.at(nowMillis),
              workspace,
              ProgressMeter.silent())
          .seeds(workspace, "a test");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private final class Node implements SeedNode {
    private final int id;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final Seeds seeds;
    private final SortedMap<Integer, Long> firstIndexes = new TreeMap<>();
    private long generation;

    Node(int id) {
      this.id = id;
      seeds = new Seeds(disk, id);
    }

    private interface Change {
      void run() throws IOException;
    }

    private <T> CompletableFuture<T> answer(Callable<T> call) {
      try {
        return callsLeft-- > 0
            ? CompletableFuture.completedFuture(call.call())
            : CompletableFuture.failedFuture(new IOException("killed"));
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }

    private CompletableFuture<?> change(Change change) {
      return answer(() -> {
        change.run();
        return true;
      });
    }

    @Override
    public String name() {
      return "n" + id;
    }

    @Override
    public CompletableFuture<NodeStatus> status() {
      NodeStatus.Builder status = NodeStatus.newBuilder().setName(name()).setGeneration(generation);
      firstIndexes.forEach(
          (group, index) -> status.addReplicasBuilder().setGroup(group).setLastIndex(index));
      return answer(status::build);
    }

    @Override
    public CompletableFuture<SeedList> list() {
      return answer(seeds::list);
    }

    @Override
    public CompletableFuture<?> beginUpload(Seed seed) {
      return change(() -> seeds.begin(seed));
    }

    @Override
    public CompletableFuture<?> write(SeedChunk chunk) {
      return change(() -> seeds.write(chunk));
    }

    @Override
    public CompletableFuture<?> completeUpload(SeedId seed) {
      return change(() -> seeds.seal(seed));
    }

    @Override
    public CompletableFuture<?> bootstrap(SeedId wanted) {
      return change(() -> {
        for (Seed seed : seeds.list().getSealedList()) {
          if (Seeds.matches(seed, wanted)) {
            assertThat(firstIndexes.put(seed.getGroup(), seed.getIndex())).isNull();
            generation = seed.getGeneration();
            foundingOrder.add(seed.getGroup());
            Seeds.commit(disk, seed.getGroup());
            Seeds.finish(disk, seed.getGroup());
          }
        }
      });
    }

    @Override
    public CompletableFuture<?> discard(SeedId seed) {
      return change(() -> seeds.discard(seed));
    }
  }

  private void restore(List<SeedFiles> built) throws IOException {
    RestoreTarget target =
        new RestoreTarget(new SeedDistributor(Map.of(1, nodes.get(0), 2, nodes.get(1))), FOUNDED);
    Optional<List<Seed>> left = target.findPendingSeeds();
    List<Seed> seeds = left.isPresent() ? left.get() : target.stage(built, ProgressMeter.silent());
    target.bootstrap(seeds);
    target.finish(seeds);
  }

  /** Returns whether the restore ended before it was killed. */
  private boolean restoreUntilKilled(int calls) throws IOException {
    nodes = List.of(new Node(1), new Node(2));
    foundingOrder.clear();
    callsLeft = calls;
    try {
      restore(FIRST);
      return true;
    } catch (SeedNodeException _) {
      return false;
    } finally {
      callsLeft = Integer.MAX_VALUE;
    }
  }

  @Test
  void aRestoreThatIsKilledAtAnyCallIsFinishedByTheNext() throws IOException {
    int calls = 0;
    for (; !restoreUntilKilled(calls); calls++) {
      // A bootstrapped group may have accepted writes, so its state must be kept.
      Seed expected = (foundingOrder.isEmpty() ? SECOND : FIRST).getFirst().seed();
      restore(SECOND);
      for (Node node : nodes) {
        assertThat(node.firstIndexes.keySet()).isEqualTo(FOUNDED.groups().keySet());
        assertThat(node.firstIndexes.values()).containsOnly(expected.getIndex());
        assertThat(node.generation).isEqualTo(expected.getGeneration());
        assertThat(node.disk.files()).isEmpty();
      }
      assertThat(foundingOrder).endsWith(META, META);
    }
    assertThat(calls).isGreaterThan(40);
  }

  @Test
  void aClusterWithDataIsRefusedAndUnchanged() throws IOException {
    restore(FIRST);
    assertThatThrownBy(() -> restore(SECOND))
        .isInstanceOf(RestoreRefusedException.class)
        .hasMessage("the cluster is not empty: there is data on n1, n2");
    assertThat(nodes).allMatch(node -> node.disk.files().isEmpty());
  }

  @Test
  void anInterruptedRestoreIsNotFinishedWithANodeThatLostItsDisk() throws IOException {
    int calls = 0;
    while (foundingOrder.size() < 3) {
      restoreUntilKilled(calls++);
    }
    nodes = List.of(nodes.getFirst(), new Node(2));
    assertThatThrownBy(() -> restore(SECOND))
        .isInstanceOf(RestoreRefusedException.class)
        .hasMessageContaining("n2 has lost its state");
  }
}
