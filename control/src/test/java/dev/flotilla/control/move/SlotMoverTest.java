package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Which moves the mover chooses, how fast it runs them, and what it says when they cannot go on.
 */
class SlotMoverTest {
  private final MoveScene scene = new MoveScene(1);

  private void fill(String prefix, int keys, int valueBytes) {
    for (int i = 0; i < keys; i++) {
      assertThat(scene.put(prefix + i, "v".repeat(valueBytes))).isEqualTo(Status.STATUS_OK);
    }
  }

  private Collection<Move> records() {
    return scene.cluster.state.slotMoves().values();
  }

  private void pass(long seconds) {
    scene.cluster.pass(Duration.ofSeconds(seconds));
  }

  private static MoveSettings settings(long maxBytes, int pageBytes) {
    return new MoveSettings(
        4_096, maxBytes, 4, pageBytes, 100, 1_000, 1 << 30, Duration.ofMillis(300));
  }

  @Test
  void onlyTheSlotsThatTheRingReassignsMoveEachOnceAndInFewCalls() {
    fill("k", 500, 10);
    SlotTable before = scene.cluster.state.slots();
    scene.setWeight(3, 1);
    scene.cluster.apply(new StateChange(scene.cluster.state).put(Resharding.getDefaultInstance()));
    scene.drive();
    scene.settle();

    SlotTable after = scene.cluster.state.slots();
    assertThat(
            scene.completed.stream()
                .flatMap(move -> move.getSlotsList().stream())
                .sorted()
                .toList())
        .isEqualTo(
            IntStream.range(0, Slots.COUNT)
                .filter(slot -> before.groupOf(slot) != after.groupOf(slot))
                .boxed()
                .toList());
    assertThat(scene.failed).isEmpty();
    assertThat(scene.pauses).hasSameSizeAs(scene.completed);
    assertThat(scene.cluster.state.resharding().orElseThrow().getLongestPauseMicros())
        .isEqualTo(Collections.max(scene.pauses) / 1_000);
    assertThat(scene.calls).isLessThanOrEqualTo(22 * scene.completed.size());
    assertThat(scene.storedKeys()).isEqualTo(500);
    assertThat(scene.completed.stream().mapToLong(Move::getKeys).sum())
        .isEqualTo(scene.group(3).leader.stats().keys());
    assertThat(after.frozenIndex(1)).isPositive();
    assertThat(after.frozenIndex(3)).isZero();
  }

  @Test
  void nothingMovesBeforeMovesAreAllowed() {
    scene.allowMoves(false);
    scene.setWeight(3, 1);
    scene.drive();
    pass(5);
    assertThat(scene.steps).isEmpty();
  }

  @Test
  void aChangeThatIsReversedHalfwayEndsWithTheFirstTable() {
    fill("k", 200, 10);
    List<Integer> first = scene.cluster.state.slots().owners();
    scene.setWeight(3, 1);
    scene.drive();
    scene.runUntil(() -> !scene.completed.isEmpty());
    scene.setWeight(3, 0);
    scene.settle();
    assertThat(scene.cluster.state.slots().owners()).isEqualTo(first);
    assertThat(scene.group(3).leader.stats().keys()).isZero();
    assertThat(scene.storedKeys()).isEqualTo(200);
  }

  @Test
  void aDrainingGroupGoesFirstAndOtherPairsRunBesideIt() {
    scene.setWeight(3, 1);
    scene.drain(2);
    scene.drive();
    scene.runUntil(() -> records().size() == 2);
    assertThat(records()).extracting(Move::getTarget).containsExactly(3, 1);

    MoveScene narrow = new MoveScene(1);
    narrow.settings =
        new MoveSettings(4_096, 1 << 20, 1, 1 << 20, 100, 1_000, 1 << 20, Duration.ofMillis(300));
    narrow.setWeight(3, 1);
    narrow.drain(2);
    narrow.drive();
    narrow.settle();
    assertThat(narrow.completed.stream().map(Move::getSource).toList().reversed())
        .contains(1, 2)
        .isSorted();
  }

  @Test
  void theSourcesOfANewGroupFinishTogether() {
    scene.settings =
        new MoveSettings(
            /* maxSlots= */ 64,
            1 << 20,
            /* parallelMoves= */ 1,
            1 << 20,
            100,
            1_000,
            1 << 20,
            Duration.ofMillis(300));
    scene.setBackgroundPercent(100);
    scene.setWeight(3, 1);
    scene.drive();
    scene.settle();
    assertThat(scene.completed.reversed().subList(0, 2))
        .extracting(Move::getSource)
        .containsExactlyInAnyOrder(1, 2);
  }

  @Test
  void aMoveStaysWithinItsSizeUnlessItIsOneLargerSlot() {
    scene.settings = settings(20_000, 4_096);
    scene.setWeight(3, 1);
    String large = scene.movingTag();
    fill(large, 100, 1_000);
    fill("k", 1_000, 1_000);
    scene.drive();
    scene.settle();
    assertThat(scene.completed)
        .filteredOn(move -> move.getBytes() > 20_000)
        .singleElement()
        .satisfies(move -> assertThat(move.getSlotsList()).contains(MoveScene.slotOf(large)))
        .satisfies(move -> assertThat(move.getKeys()).isEqualTo(100));
    assertThat(scene.storedKeys()).isEqualTo(1_100);
  }

  @Test
  void movesAreThrottledOnlyUnderClientLoadAndAsConfigured() {
    long idle = millisToMove(false, 10);
    assertThat(idle).isLessThan(2_000);
    assertThat(millisToMove(true, 10)).isGreaterThan(2 * idle);
    assertThat(millisToMove(true, 100)).isLessThan(idle * 3 / 2);
  }

  @Test
  void aMoveIsBackgroundWorkExceptWhileSlotsAreFrozen() {
    scene.setWeight(3, 1);
    scene.movingTags(10).forEach(tag -> fill(tag, 10, 100)); // in both sources
    // The first handover times out, because the request after its freeze is lost.
    AtomicInteger freezes = new AtomicInteger();
    scene.afterStep = step -> freezes.addAndGet(step.hasFreeze() ? 1 : 0);
    scene.faults =
        () -> freezes.compareAndSet(1, 2) ? MoveScene.Fault.LOST_REQUEST : MoveScene.Fault.NONE;
    scene.settings =
        new MoveSettings(4_096, 1 << 30, 1, 2_048, 100, 1_000, 1 << 30, Duration.ofMillis(300));
    scene.drive();
    scene.settle();

    assertThat(scene.failed).extracting(Move::getProblem).anyMatch(why -> why.contains("handover"));
    assertThat(scene.steps)
        .filteredOn(step -> step.getImportPage().getPage().getCount() > 0)
        .isSubsetOf(scene.backgroundSteps)
        .extracting(MoveCommand::getMoveId)
        .anyMatch(id -> id == scene.failed.getFirst().getId())
        .anyMatch(id -> id > scene.failed.getFirst().getId());
    assertThat(scene.backgroundSteps)
        .allMatch(MoveCommand::getBackground)
        .allMatch(step ->
            step.hasTrim() || (step.hasImportPage() && !step.getImportPage().getPage().hasSeal()));
  }

  private static long millisToMove(boolean loaded, int percent) {
    MoveScene scene = new MoveScene(1);
    scene.settings = settings(1 << 30, 4 * 2_048);
    scene.setBackgroundPercent(percent);
    scene.setWeight(3, 1);
    String tag = scene.movingTag();
    IntStream.range(0, 3_000).forEach(i -> scene.put(tag + i, "v"));
    if (loaded) {
      scene.saturate();
    }
    scene.drive();
    scene.settle();
    return scene.cluster.millis();
  }

  @Test
  void underLoadATimeIsAnnouncedWithinTenSecondsAndIsRightWithinAFactorOfTwo() {
    scene.settings =
        new MoveSettings(1_024, 32 << 20, 4, 512, 100, 1_000, 4 << 10, Duration.ofMillis(300));
    fill("k", 5_000, 100);
    scene.saturate();
    int slots = scene.cluster.state.slots().slotCount(2);
    scene.drain(2);
    Resharding change = Resharding.newBuilder().setSlots(slots).build();
    scene.cluster.apply(new StateChange(scene.cluster.state).put(change));
    pass(2); // as if a group were bootstrapped first
    scene.drive();

    scene.runUntil(() -> scene.cluster.millis() % 500 == 0 && secondsLeft() > 0);
    long announcedAt = scene.cluster.millis();
    long announced = secondsLeft() * 1_000;
    scene.runUntil(() -> scene.cluster.state.slots().slotCount(2) == 0);
    long taken = scene.cluster.millis() - announcedAt;
    assertThat(announcedAt).isLessThanOrEqualTo(10_000);
    assertThat(taken).as("most of it was still ahead").isGreaterThan(15_000);
    assertThat(announced).isBetween(taken / 2, taken * 2);
  }

  private long secondsLeft() {
    return Overview.of(
            scene.cluster.state, new NodeReports(new TreeMap<>()), scene.cluster.millis())
        .progress()
        .secondsLeft();
  }

  @Test
  void aSlotThatChangesFasterThanItIsCopiedIsSingledOutAndMoves() {
    scene.settings = settings(1 << 30, 1_024);
    scene.setWeight(3, 1);
    String hot = scene.movingTag();
    AtomicInteger written = new AtomicInteger();
    scene.every(
        1,
        () -> {
          for (int i = 0; i < 4 && scene.ownerOf(hot) != 3; i++) {
            if (scene.put(hot + written.get() % 100, "" + written) == Status.STATUS_OK) {
              written.incrementAndGet();
            }
          }
        });
    scene.drive();
    scene.settle();
    assertThat(scene.failed)
        .extracting(Move::getProblem)
        .contains("the slots change faster than they are copied");
    int last = written.get() - 1;
    assertThat(scene.get(3, hot + last % 100).getValue().toStringUtf8()).isEqualTo("" + last);
  }

  @Test
  void noMoveBeginsWhileTheClocksDifferAndTheRecordSaysWhyAndSinceWhen() {
    pass(1);
    scene.group(3).skewMillis = 400;
    scene.setWeight(3, 1);
    scene.drive();
    pass(20);
    assertThat(records())
        .hasSize(2)
        .allSatisfy(move -> {
          assertThat(move.getPhase()).isEqualTo(MovePhase.MOVE_PHASE_WAITING);
          assertThat(move.getProblem()).contains("and g3 differ by");
          assertThat(move.getStartedAtMillis()).isBetween(1_000L, 1_100L);
          assertThat(move.getFailures()).as("it backs off").isBetween(5, 20);
        });
    scene.group(1).skewMillis = scene.group(2).skewMillis = 400;
    scene.settle();
  }

  @Test
  void theRecordOfAWaitingMoveGoesWhenTheMoveIsNotWantedAnyMore() {
    scene.group(3).down = true;
    scene.setWeight(3, 1);
    scene.drive();
    pass(3);
    assertThat(records()).extracting(Move::getProblem).contains("g3 does not answer: timed out");
    scene.setWeight(3, 0);
    scene.settle();
  }

  @Test
  void aTargetThatIsDownDoesNotHoldUpTheOtherTargets() {
    scene.group(1).down = true;
    scene.setWeight(3, 1);
    scene.drain(2);
    scene.drive();
    scene.runUntil(() -> !scene.completed.isEmpty());
    assertThat(scene.completed).allMatch(move -> move.getTarget() == 3);
  }

  @Test
  void aFreezeWithoutASealIsAbortedAndTheSourceServesAgain() {
    scene.settings = settings(1 << 30, 4_096);
    scene.setWeight(3, 1);
    String tag = scene.movingTag();
    scene.afterStep = step -> scene.group(3).down |= step.hasFreeze();
    scene.drive();
    scene.runUntil(() -> !scene.pauses.isEmpty());
    assertThat(scene.failed.getFirst().getProblem())
        .isEqualTo("the handover would have held requests for more than 300 ms");
    assertThat(scene.put(tag, "v")).isEqualTo(Status.STATUS_OK);
    scene.afterStep = _ -> {};
    scene.group(3).down = false;
    scene.settle();
  }

  @Test
  void nothingIsFrozenWhileMetaIsDown() {
    List<Long> frozen = new ArrayList<>();
    scene.afterStep =
        step -> {
          scene.metaDown |= step.hasImportPage();
          if (step.hasFreeze()) {
            frozen.add(step.getMoveId());
          }
        };
    scene.setWeight(3, 1);
    scene.drive();
    pass(5);
    assertThat(scene.metaDown).isTrue();
    assertThat(frozen).isEmpty();
  }

  @Test
  void aCommittedMoveWaitsForItsTargetAndSaysSo() {
    scene.afterStep = step -> scene.group(3).down |= step.getImportPage().getPage().hasSeal();
    scene.setWeight(3, 1);
    scene.drive();
    pass(10);
    assertThat(records())
        .singleElement()
        .returns(MovePhase.MOVE_PHASE_COMMITTED, Move::getPhase)
        .returns("g3 does not answer: timed out", Move::getProblem);
    scene.afterStep = _ -> {};
    scene.group(3).down = false;
    scene.settle();
  }

  @Test
  void theSourceKeepsSlotsThatDifferFromTheSealedDigest() {
    fill("k", 300, 10);
    scene.settings = settings(1 << 30, 1 << 20);
    scene.tamper =
        bytes -> {
          MoveResult result = MoveScene.parse(MoveResult.parser(), bytes);
          return result.toBuilder().setDigest(result.getDigest() + 1).build().toByteArray();
        };
    scene.setWeight(3, 1);
    scene.drive();
    pass(40);
    assertThat(records())
        .hasSize(2)
        .allMatch(move -> move.getProblem().contains("keeps the moved slots"));
    assertThat(scene.storedKeys() - scene.group(3).leader.stats().keys()).isEqualTo(300);
    scene.tamper = bytes -> bytes;
    scene.settle();
    assertThat(scene.storedKeys()).isEqualTo(300);
  }
}
