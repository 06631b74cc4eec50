package dev.flotilla.server.layout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LayoutTrackerTest {
  @TempDir Path folder;

  private final ClusterConfig file = new LocalLayout(8_080, 2, 1).config("c", Path.of("/data"));
  private final ClusterState first = FileLayout.initialState(file).state();
  private final ClusterState second =
      new StateChange(first).delete(StateKeys.GROUPS + 1_001).result();
  private final List<Long> told = new CopyOnWriteArrayList<>();
  private final CompletableFuture<ClusterState> linearizable = new CompletableFuture<>();
  private final StateStore store =
      new StateStore() {
        @Override
        public CompletableFuture<ClusterState> read() {
          return linearizable;
        }

        @Override
        public CompletableFuture<OptionalLong> commit(StateChange change) {
          throw new UnsupportedOperationException();
        }
      };

  private LayoutTracker follower() throws IOException {
    return new LayoutTracker(file, "n1", new NioDisk(folder), LayoutFile.read(folder));
  }

  @Test
  void aStateIsOnTheDiskBeforeTheNodeActsAndWinsOverTheClusterFile() throws IOException {
    try (LayoutTracker follower = follower()) {
      follower
          .follow(store, _ -> told.add(LayoutFile.read(folder).orElseThrow().revision()))
          .accept(second.rawEntries());
      await().until(() -> !told.isEmpty());
    }
    assertThat(told).containsExactly(second.revision());
    try (LayoutTracker restarted = follower()) {
      assertThat(ClusterConfig.Group.names(restarted.current().config().groups(), " "))
          .isEqualTo("g1 g2 meta");
    }
  }

  @Test
  void aCopyThatIsOlderThanTheDiskIsNotActedOn() throws IOException {
    LayoutFile.write(new NioDisk(folder), second);
    try (LayoutTracker follower = follower()) {
      follower.follow(store, state -> told.add(state.revision())).accept(first.rawEntries());
      linearizable.complete(second);
      await().until(() -> !told.isEmpty());
    }
    assertThat(told).containsExactly(second.revision());
  }

  @Test
  void theFileKeepsDecidedMovesOnly() throws IOException {
    Move committed = move(1, MovePhase.MOVE_PHASE_COMMITTED);
    Move aborted = move(2, MovePhase.MOVE_PHASE_ABORTED);
    Move copying = move(3, MovePhase.MOVE_PHASE_COPYING);
    LayoutFile.write(new NioDisk(folder), first);
    try (LayoutTracker follower = follower()) {
      follower
          .follow(store, state -> told.add(state.revision()))
          .accept(
              new StateChange(first)
                  .put(committed)
                  .put(aborted)
                  .put(copying)
                  .result()
                  .rawEntries());
      await().until(() -> !told.isEmpty());
    }
    await()
        .untilAsserted(() ->
            assertThat(LayoutFile.read(folder).orElseThrow().slotMoves().values())
                .containsExactly(committed, aborted));
  }

  private static Move move(int source, MovePhase phase) {
    return Move.newBuilder().setId(source).setSource(source).setPhase(phase).build();
  }

  @Test
  void aDamagedFileCountsAsNone() throws IOException {
    LayoutFile.write(new NioDisk(folder), second);
    Path stored = folder.resolve(LayoutFile.NAME);
    byte[] bytes = Files.readAllBytes(stored);
    bytes[bytes.length / 2] ^= 1;
    Files.write(stored, bytes);
    assertThat(LayoutFile.read(folder)).isEmpty();
    Files.write(stored, new byte[0]);
    assertThat(LayoutFile.read(folder)).isEmpty();
  }
}
