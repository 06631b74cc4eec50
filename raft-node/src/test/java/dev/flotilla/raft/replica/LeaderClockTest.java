package dev.flotilla.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.env.ManualClock;
import org.junit.jupiter.api.Test;

/** A group's time follows the wall clocks of a quorum, and never goes back (H57). */
final class LeaderClockTest {
  private static final long HOUR = 3_600_000;
  private static final long NOON = 1_000 * HOUR;

  private final ManualClock clock = new ManualClock();

  /** How far the quorum's wall clocks are ahead of this node's. */
  private long quorumAheadMillis;

  private boolean quorumHeard = true;

  LeaderClockTest() {
    clock.setWallMillis(NOON);
  }

  private LeaderClock groupAt(long lastMillis) {
    return new LeaderClock(
        clock,
        lastMillis,
        () -> quorumHeard ? clock.wallMillis() + quorumAheadMillis : WallClocks.UNKNOWN);
  }

  @Test
  void beginsWithTheQuorumsWallClocks() {
    quorumAheadMillis = HOUR;

    assertThat(groupAt(0).millis()).isEqualTo(NOON + HOUR);
  }

  @Test
  void timesAreTranslatedOnlyOnceAllReplicasUnderstandThat() {
    LeaderClock group = groupAt(NOON + HOUR);
    group.millis();

    assertThat(group.publishedAheadMillis(Levels.V0_8)).isEqualTo(HOUR);
    assertThat(group.publishedAheadMillis(Levels.MINIMUM)).isZero();
  }

  @Test
  void makesUpAtOnceForTheTimeTheGroupWasDown() {
    assertThat(groupAt(NOON - 5 * HOUR).millis()).isEqualTo(NOON);
  }

  @Test
  void goesOnWithTheMonotonicClockWhileNoQuorumIsHeard() {
    quorumHeard = false;
    LeaderClock group = groupAt(NOON - 5 * HOUR);

    clock.advanceMillis(8_000);

    assertThat(group.millis()).isEqualTo(NOON - 5 * HOUR + 8_000);
  }

  @Test
  void aNewLeaderSyncsWithTheQuorumsClocksBeforeItsFirstTimestamp() {
    quorumHeard = false;
    LeaderClock group = groupAt(NOON - 5 * HOUR);
    group.millis();
    quorumHeard = true;

    group.onElected();

    assertThat(group.millis()).isEqualTo(NOON);
  }

  @Test
  void slowsDownByAnEighthWhileItIsAheadOfTheClocks() {
    LeaderClock group = groupAt(NOON + HOUR);
    group.millis();

    clock.advanceMillis(8_000);

    assertThat(group.millis()).isEqualTo(NOON + HOUR + 7_000);
  }

  @Test
  void neverGoesBackHoweverOftenItIsAsked() {
    LeaderClock group = groupAt(NOON + HOUR);
    long last = group.millis();
    for (int i = 0; i < 1_000; i++) {
      clock.advanceNanos(333_000);
      long now = group.millis();
      assertThat(now).isGreaterThanOrEqualTo(last);
      last = now;
    }
    assertThat(last).isBetween(NOON + HOUR + 285, NOON + HOUR + 300);
  }

  @Test
  void isNeverBehindATimeThatAnotherReplicaNamed() {
    LeaderClock group = groupAt(NOON);

    group.advanceTo(NOON + HOUR);

    assertThat(group.millis()).isEqualTo(NOON + HOUR);
  }

  @Test
  void agreesWithWallClocksThatDoNotJump() {
    LeaderClock group = groupAt(NOON);
    for (int i = 0; i < 1_000; i++) {
      clock.advanceMillis(1);
      assertThat(group.millis()).isEqualTo(NOON + i + 1);
    }
  }
}
