package dev.flotilla.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.fixture.ArchiveRig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restoring to a real time with {@code --to} when the cluster's clock is ahead. */
final class CutTimesTest {
  private final ArchiveRig rig = new ArchiveRig();

  /** The state at each true time at which the service has just taken a cut. */
  private final NavigableMap<Long, Map<Integer, Long>> states = new TreeMap<>();

  /** How far the nodes' clocks are ahead of the true time. */
  private long falseLeadMillis;

  private void rounds(int count) throws IOException {
    for (int round = 0; round < count; round++) {
      rig.rounds(1);
      states.put(rig.cluster.wallMillis() - falseLeadMillis, rig.cluster.hashes());
    }
  }

  private void assertEveryTimeRestores() throws IOException {
    for (Map.Entry<Long, Map<Integer, Long>> state : states.headMap(states.lastKey()).entrySet()) {
      for (long millis : new long[] {state.getKey(), state.getKey() + 4_000}) {
        assertThat(rig.restore(new RestoreGoal.Time(millis))).isEqualTo(state.getValue());
      }
    }
  }

  @Test
  void restoreByTimeIsCorrectWhileClusterTimeJumpsAheadAndConverges() throws IOException {
    rig.start();
    rounds(3);
    rig.cluster.lead = Duration.ofDays(30);
    for (int round = 0; round < 16; round++) {
      rounds(1);
      rig.cluster.lead = rig.cluster.lead.minus(ArchiveRig.CUT_EVERY.dividedBy(8));
    }

    assertEveryTimeRestores();
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 89, 86_400})
  void everyTrueTimeRestoresWhenTheClocksOfRunningNodesJumpAhead(int seconds) throws IOException {
    rig.start();
    rounds(3);
    rig.cluster.setAhead = Duration.ofSeconds(seconds);
    rig.clock.jumpCluster(rig.cluster.setAhead);
    falseLeadMillis = rig.cluster.setAhead.toMillis();
    rounds(8);

    assertThat(new CutTimes(rig.archive.store(), rig.generation()).ranges()).hasSize(1);
    assertEveryTimeRestores();
  }

  @Test
  void restoreByTimeIsCorrectWithNodeClocksAheadAndTheServiceClockBehind() throws IOException {
    rig.cluster.setAhead = Duration.ofHours(2);
    rig.clock.jump(Duration.ofHours(-1));
    rig.start();
    rounds(5);

    assertEveryTimeRestores();
  }

  @Test
  void nodesThatStartWithClocksAheadLeaveNoGap() throws IOException {
    rig.start();
    rounds(3);
    Map<Integer, Long> before = rig.cluster.hashes();
    long jumpMillis = rig.cluster.wallMillis();
    rig.clock.jumpCluster(Duration.ofSeconds(89));
    rounds(8);

    assertThat(new CutTimes(rig.archive.store(), rig.generation()).ranges()).hasSize(1);
    // Only the backup command's clock dates the later cuts before the goal, so the older data is
    // safer.
    RestoreGoal goal = new RestoreGoal.Time(jumpMillis + 20_000);
    assertThat(rig.restore(goal)).isEqualTo(before);
    assertThat(rig.archive.choose(goal, (String) null).notices())
        .singleElement()
        .asString()
        .contains("jumped ahead by 89 s");
  }

  @Test
  void aPeriodWithoutCutsSplitsTheRestorableRange() throws IOException {
    rig.start();
    rounds(3);
    rig.cluster.pass(Duration.ofSeconds(89));
    rounds(8);

    assertThat(new CutTimes(rig.archive.store(), rig.generation()).ranges()).hasSize(2);
  }

  @Test
  void aTimeAfterTheNewestCutIsRefusedEvenIfCutLabelsRunAhead() throws IOException {
    rig.cluster.lead = Duration.ofSeconds(20);
    rig.start();
    rounds(8);

    assertEveryTimeRestores();
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.Time(states.lastKey() + 1)))
        .hasMessageEndingWith("newest cut is " + Instant.ofEpochMilli(states.lastKey()));
  }

  @Test
  void aBackupAloneIsFoundByItsTrueTime() throws IOException {
    rig.cluster.lead = Duration.ofDays(30);
    rig.create();

    assertThat(rig.restore(new RestoreGoal.Time(rig.cluster.wallMillis())))
        .isEqualTo(rig.cluster.hashes());
  }

  @Test
  void aRestoreTimeFarInTheFutureIsAcceptedWithANotice() throws IOException {
    rig.cluster.lead = Duration.ofDays(30);
    long label = rig.create().manifest().getCut().getMillis();

    assertThat(rig.archive.choose(new RestoreGoal.Time(label), (String) null).notices())
        .singleElement()
        .asString()
        .contains(Instant.ofEpochMilli(label).toString());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 30})
  void aBackwardJumpOfTheServiceClockDoesNotShiftRestoreTimes(int leadDays) throws IOException {
    rig.cluster.lead = Duration.ofDays(leadDays);
    rig.start();
    rounds(3);
    rig.clock.jump(Duration.ofHours(-1));
    rounds(5);
    assertEveryTimeRestores();
    assertThat(new CutTimes(rig.archive.store(), rig.generation()).ranges().getLast().toMillis())
        .isEqualTo(states.lastKey());
  }

  @Test
  void whileTheNodesClocksAreFarAheadTheCommandsTimeIsTakenWithANotice() throws IOException {
    rig.clock.jumpCluster(Duration.ofDays(30));
    rig.start();
    rounds(3);
    RestoreGoal goal = new RestoreGoal.Time(rig.clock.wallMillis());
    Map<Integer, Long> then = rig.cluster.hashes();
    rounds(3);
    assertThat(rig.restore(goal)).isEqualTo(then);
    assertThat(rig.archive.choose(goal, (String) null).notices())
        .singleElement()
        .asString()
        .contains("the backup command's clock");
  }
}
