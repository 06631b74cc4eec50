package dev.flotilla.backup.recover;

import static dev.flotilla.backup.recover.RecoveryScene.META;
import static dev.flotilla.backup.recover.RecoveryScene.SOURCE;
import static dev.flotilla.backup.recover.RecoveryScene.TARGET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.recover.RecoveryScene.Written;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.MovePhase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Loses majorities after each step of a slot move, recovers the groups, and lets the move finish.
 * {@code -Dflotilla.recovery=all} tries more replication lags for the survivors, and also covers a
 * second move.
 */
@Tag("slow")
final class RecoveryDuringMovesTest {
  private static final boolean ALL = "all".equals(System.getProperty("flotilla.recovery"));

  /** Begin, pages, Freeze, the seal, the decision, Activate, Release, Trim and the end. */
  private static final int STEPS_OF_A_MOVE = firstStepWith(state -> state.slotMoves().isEmpty());

  private static final int DECISION =
      firstStepWith(
          state -> state.slotMoves().get(SOURCE).getPhase() == MovePhase.MOVE_PHASE_COMMITTED);

  private static final int EVERYTHING = 1_000;

  /** A move that has made some steps. Each key is written before it, and after each step. */
  private static final class Scene {
    final RecoveryScene cluster = new RecoveryScene();
    final ModelNodes nodes = new ModelNodes(cluster);
    final List<String> keys = new ArrayList<>();
    final List<Written> writes = new ArrayList<>();
    int steps;

    Scene(int stepsToMake) throws IOException {
      this(stepsToMake, _ -> true);
    }

    Scene(int minSteps, Predicate<ClusterState> until) throws IOException {
      cluster.addTarget();
      // The lowest slots move first.
      List<String> moving = keysOf(TARGET);
      keys.addAll(List.of(moving.getFirst(), moving.getLast(), keysOf(SOURCE).getFirst()));
      writeAll();
      cluster.afterStep =
          () -> {
            steps++;
            writeAll();
          };
      cluster.startMover();
      assertThat(
              cluster.runUntil(
                  Duration.ofMinutes(1), () -> steps >= minSteps && until.test(cluster.state())))
          .isTrue();
      cluster.afterStep = () -> {};
    }

    private List<String> keysOf(int group) {
      return IntStream.range(0, 400)
          .mapToObj(i -> "k" + i)
          .filter(key -> RecoveryScene.WANTED.groupOf(RecoveryScene.slotOf(key)) == group)
          .sorted((a, b) -> RecoveryScene.slotOf(a) - RecoveryScene.slotOf(b))
          .toList();
    }

    void writeAll() {
      keys.forEach(key -> cluster.put(key, Integer.toString(writes.size())).ifPresent(writes::add));
    }

    List<Written> writesOf(String key) {
      return writes.stream().filter(write -> write.key().equals(key)).toList();
    }

    void requireLastValues(String scenario) {
      for (String key : keys) {
        assertThat(cluster.get(key)).as(scenario).isEqualTo(writesOf(key).getLast().value());
      }
    }

    void requireRevisionsRise(String scenario) {
      for (String key : keys) {
        long highest = writesOf(key).stream().mapToLong(Written::revision).max().orElseThrow();
        assertThat(cluster.put(key, "after").orElseThrow().revision())
            .as(scenario)
            .isGreaterThan(highest);
      }
    }
  }

  private static int firstStepWith(Predicate<ClusterState> condition) {
    try {
      Scene scene = new Scene(1, condition);
      return scene.steps;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void theStepsCoverAWholeMove() {
    assertThat(DECISION).isBetween(5, 7);
    assertThat(STEPS_OF_A_MOVE - DECISION).isBetween(4, 5);
  }

  static Stream<List<Integer>> losses() {
    return Stream.of(
        List.of(SOURCE),
        List.of(TARGET),
        List.of(META),
        List.of(SOURCE, TARGET),
        List.of(META, SOURCE),
        List.of(META, TARGET),
        List.of(META, TARGET, SOURCE));
  }

  private static IntStream steps() {
    return IntStream.rangeClosed(1, ALL ? 2 * STEPS_OF_A_MOVE : STEPS_OF_A_MOVE);
  }

  private static String nameOf(int group) {
    return group == META ? "meta" : "g" + group;
  }

  /** The mover goes on with the other groups before and between the recoveries. */
  private static String recover(Scene scene, List<Integer> lost, boolean accept)
      throws IOException {
    StringBuilder said = new StringBuilder();
    for (int group : lost) {
      scene.nodes.pause(Duration.ofMillis(300));
      said.append(scene.nodes.recover(nameOf(group), accept)).append('\n');
    }
    return said.toString();
  }

  @ParameterizedTest
  @MethodSource("losses")
  void survivorsWithWholeLogsLoseNoWrite(List<Integer> lost) throws IOException {
    for (int step : steps().toArray()) {
      String scenario = "lost " + lost + " after step " + step;
      Scene scene = new Scene(step);
      lost.forEach(group -> scene.nodes.loseMajority(group, 0));
      // Also covers nodes whose layouts include no move decision, as after a restart of all nodes.
      scene.nodes.layoutLag = step % 2 == 0 ? 0 : EVERYTHING;

      recover(scene, lost, false);

      scene.cluster.settle(scenario);
      scene.requireLastValues(scenario);
      scene.requireRevisionsRise(scenario);
    }
  }

  @ParameterizedTest
  @MethodSource("losses")
  void survivorsThatLagLoseOnlyWhatTheyLackAndNoRevisionRepeats(List<Integer> lost)
      throws IOException {
    for (int step : steps().filter(step -> ALL || step % 3 == lost.size() % 3).toArray()) {
      for (int lag : ALL ? List.of(1, 2, 3, 5, 8, 13, EVERYTHING) : List.of(2 + 3 * (step % 2))) {
        for (int layoutLag :
            ALL && lost.contains(META) ? List.of(0, 1, 2, EVERYTHING) : List.of(1)) {
          lagBehind(lost, step, lag, layoutLag);
        }
      }
    }
  }

  private static void lagBehind(List<Integer> lost, int step, int lag, int layoutLag)
      throws IOException {
    String scenario =
        "lost %s after step %d, lag %d, of layouts %d".formatted(lost, step, lag, layoutLag);
    Scene scene = new Scene(step);
    long[] survives = {0, Long.MAX_VALUE, Long.MAX_VALUE};
    for (int group : lost) {
      scene.nodes.loseMajority(group, lag);
      if (group != META) {
        survives[group] = scene.cluster.group(group).log.size() - lag;
      }
    }
    scene.nodes.layoutLag = layoutLag;

    String said = recover(scene, lost, true);

    scene.cluster.settle(scenario);
    for (String key : scene.keys) {
      List<Written> writes = scene.writesOf(key);
      String value = scene.cluster.get(key);
      if (value.isEmpty() && said.contains("they start empty")) {
        continue;
      }
      // The last write that must survive: the one before the first write that a survivor lacks.
      int newest =
          writes.stream()
              .takeWhile(write -> write.index() <= survives[write.group()])
              .mapToInt(write -> Integer.parseInt(write.value()))
              .max()
              .orElse(-1);
      assertThat(value.isEmpty() ? -1 : Integer.parseInt(value))
          .as(scenario + ", " + key + "\n" + said)
          .isGreaterThanOrEqualTo(newest);
    }
    scene.requireRevisionsRise(scenario);
  }

  @Test
  void aTargetThatMissedTheSealRecoversItsSlotsFromTheSource() throws IOException {
    Scene scene = new Scene(DECISION);
    scene.nodes.loseMajority(TARGET, 2);
    assertThat(scene.cluster.runUntil(Duration.ofSeconds(20), scene.cluster::isSettled)).isFalse();

    assertThat(scene.nodes.recover("g2", false))
        .contains("slots that were moving to g2 come from g1, the replica on n1.");

    scene.cluster.settle("after the recovery");
    scene.requireLastValues("after the recovery");
  }

  @Test
  void aTargetFindsItsSlotsInTheKeptCopyOfASourceThatWasRecoveredFirst() throws IOException {
    Scene scene = new Scene(DECISION);
    scene.nodes.loseMajority(TARGET, 2);
    scene.nodes.loseMajority(SOURCE, 0);

    assertThat(recover(scene, List.of(SOURCE, TARGET), false)).contains("come from g1, kept/g1-");

    scene.cluster.settle("after both");
    scene.requireLastValues("after both");
  }

  @Test
  void aMetaThatLostEverythingAtAnyStepIsRebuiltFromTheNodesAndTheGroups() throws IOException {
    for (int step : steps().toArray()) {
      Scene scene = new Scene(step);
      scene.nodes.loseMajority(META, 0);
      scene.nodes.down.add(7);
      scene.nodes.layoutLag = EVERYTHING;

      assertThat(scene.nodes.recover("meta", true)).contains("users, roles and tokens are lost");

      scene.cluster.settle("step " + step);
      scene.requireLastValues("step " + step);
    }
  }

  /**
   * This happens after {@code flotilla init} on empty disks, when the metadata group's leader
   * restores its state from the LAYOUT file.
   */
  @Test
  void aMetaThatServesButHasForgottenAMoveIsCorrectedWithoutAStop() throws IOException {
    for (int step = 2; step <= STEPS_OF_A_MOVE; step++) {
      Scene scene = new Scene(step);
      RecoveryScene cluster = scene.cluster;
      ClusterState before = cluster.states.get(1);
      cluster.stopMover();
      cluster.write(
          new MetaTransaction()
              .delete(StateKeys.SLOT_MOVES + SOURCE)
              .put(StateKeys.SLOTS, before.slotTableRecord().toByteString()));
      cluster.startMover();
      assertThat(cluster.runUntil(Duration.ofSeconds(10), cluster::isSettled)).isFalse();

      assertThat(scene.nodes.recover("meta", false))
          .contains("has forgotten moves", "meta agrees with the groups again");

      assertThat(scene.nodes.changes).containsOnly("commit");
      cluster.settle("step " + step);
      scene.requireLastValues("step " + step);
    }
  }
}
