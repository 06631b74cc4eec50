package dev.flotilla.control.health;

import static dev.flotilla.control.health.HealthScene.BALANCER;
import static dev.flotilla.control.health.HealthScene.MILLIS;
import static dev.flotilla.control.health.HealthScene.OTHER_BALANCER;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.health.v1.Liveness;
import dev.flotilla.proto.health.v1.Symptom;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests failure detection with the default settings. The driver runs on node 1 unless a test moves
 * it.
 */
final class HealthMonitorTest {
  private static final int SEEDS = 8;

  private HealthScene scene = new HealthScene(1, 3, 1);

  private Duration untilDegraded(int node) {
    return scene.until(() -> scene.degraded().contains(node));
  }

  private void assertNothingIsWrittenFor(Duration time) {
    long revision = scene.cluster.state.revision();
    scene.cluster.pass(time);
    assertThat(scene.cluster.state.healthMarks()).isEmpty();
    assertThat(scene.cluster.state.revision()).isEqualTo(revision);
  }

  @Test
  void aNodeThatLosesPacketsIsDegradedInTime() {
    for (int seed = 0; seed < SEEDS; seed++) {
      scene = new HealthScene(1, 3 + seed % 4, seed);
      scene.losePacketsOf(0.05, 1);
      assertThat(untilDegraded(1)).as("seed %d", seed).isBetween(ofSeconds(30), ofSeconds(42));
      assertThat(scene.degraded()).containsExactly(1);
      assertThat(scene.health(1).reason()).startsWith("its network loses packets");
    }
  }

  @Test
  void aNodeThatIsPausedMostOfTheTimeIsDegradedInTime() {
    for (int seed = 0; seed < SEEDS; seed++) {
      scene = new HealthScene(1, 3, seed);
      scene.pauses.put(1, HealthScene.STUTTER);
      assertThat(untilDegraded(1)).as("seed %d", seed).isBetween(ofSeconds(30), ofSeconds(42));
      assertThat(scene.degraded()).containsExactly(1);
      assertThat(scene.health(1).storedHealth().getSymptom())
          .isEqualTo(Symptom.SYMPTOM_PROCESS_PAUSES);
    }
  }

  @Test
  void anIdleNodeSendsFewerHeartbeatsAndStillFindsLosses() {
    scene.counters.values().forEach(counters -> counters.idle = true);
    assertNothingIsWrittenFor(ofSeconds(25));
    assertThat(scene.reporters.get(1).report().getLinksList())
        .hasSize(2)
        .allSatisfy(link -> assertThat(link.getAnswered()).isBetween(12, 20));
    scene.losePacketsOf(0.05, 1);
    assertThat(untilDegraded(1)).isLessThan(ofSeconds(90));
  }

  @Test
  void longPausesCountByTheirLength() {
    long period = 2_500 * MILLIS;
    scene.pauses.put(2, nanos -> Math.max(nanos, nanos - nanos % period + 1_400 * MILLIS));
    assertThat(untilDegraded(2)).isLessThan(ofSeconds(60));
  }

  @Test
  void aNodeThatNoBalancerReachesIsDegradedWithinSeconds() {
    for (int seed = 0; seed < SEEDS; seed++) {
      scene = new HealthScene(1, 3, seed);
      scene.loss = (from, to) -> from >= BALANCER && to == 1 ? 1 : 0;
      assertThat(untilDegraded(1)).as("seed %d", seed).isLessThanOrEqualTo(ofMillis(3_200));
      assertThat(scene.health(1).reason()).startsWith("no balancer reaches it");
    }
  }

  @Test
  void aBalancerThatIsStillConnectingBlamesNobody() {
    scene = new HealthScene(1, 3, 1, (from, to) -> from >= BALANCER && to == 1 ? 1 : 0);
    assertNothingIsWrittenFor(ofSeconds(15));
    assertThat(untilDegraded(1)).as("unless it never ends").isLessThan(ofSeconds(10));
  }

  @Test
  void lossBetweenANodeAndTwoBalancersCounts() {
    scene.loss = (from, to) -> from >= BALANCER && to == 2 ? 0.3 : 0;
    assertThat(untilDegraded(2)).isLessThan(ofSeconds(60));
  }

  @Test
  void oneBadLinkBlamesNobody() {
    scene.loss = (from, to) -> from + to == 1 + 2 || (from == BALANCER && to == 1) ? 0.3 : 0;
    assertNothingIsWrittenFor(ofMinutes(2));
  }

  @Test
  void oneBalancerThatReachesFewNodesBlamesNobody() {
    scene.loss = (from, to) -> from == BALANCER && to != 3 ? 1 : 0;
    assertNothingIsWrittenFor(ofMinutes(1));
  }

  @Test
  void balancersThatStopOrPauseBlameNobody() {
    scene.cluster.down.add(OTHER_BALANCER);
    long end = scene.now() + 20_000 * MILLIS;
    scene.pauses.put(BALANCER, nanos -> Math.max(nanos, end));
    assertNothingIsWrittenFor(ofMinutes(1));
  }

  @Test
  void nodesThatAreAllEquallySickAreNotDegraded() {
    List.of(1, 2, 3).forEach(node -> scene.pauses.put(node, HealthScene.STUTTER));
    scene.losePacketsOf(0.05, 1, 2, 3);
    assertNothingIsWrittenFor(ofMinutes(5));
  }

  @Test
  void oneLongPauseDegradesNobody() {
    long end = scene.now() + 20_000 * MILLIS;
    scene.pauses.put(2, nanos -> Math.max(nanos, end));
    for (int second = 0; second < 90; second++) {
      scene.cluster.pass(ofSeconds(1));
      assertThat(scene.degraded()).isEmpty();
    }
    assertThat(scene.cluster.state.healthMarks()).isEmpty();
  }

  @Test
  void aDegradedNodeStaysSoThroughANewDriverUntilItIsWellForFiveMinutes() {
    scene.losePacketsOf(0.05, 1);
    untilDegraded(1);
    scene.driveFrom(2);
    long revision = scene.cluster.state.revision();
    scene.cluster.pass(ofMinutes(7));
    assertThat(scene.cluster.state.revision()).isEqualTo(revision);
    assertThat(scene.health(1).isDegraded()).isTrue();

    scene.losePacketsOf(0);
    scene.cluster.pass(ofMinutes(1));
    assertThat(scene.health(1).reason()).startsWith("it is recovering; earlier its network loses");
    assertThat(scene.health(1).isHealthy()).isFalse();
    assertThat(scene.until(() -> scene.cluster.state.healthMarks().isEmpty()))
        .isBetween(ofMinutes(4), ofSeconds(4 * 60 + 15));
  }

  @Test
  void atMostAMinorityOfAGroupIsDegraded() {
    scene = new HealthScene(2, 6, 1);
    List.of(1, 2).forEach(node -> scene.pauses.put(node, HealthScene.STUTTER));
    scene.losePacketsOf(0.1, 5);
    scene.cluster.pass(ofMinutes(1));
    List<Integer> degraded = scene.degraded();
    assertThat(degraded).hasSize(2).contains(5);
    assertThat(List.of(scene.health(1).state(), scene.health(2).state()))
        .containsExactlyInAnyOrder("degraded", "slow");
    long revision = scene.cluster.state.revision();
    scene.cluster.pass(ofMinutes(3));
    assertThat(scene.cluster.state.revision()).as("they do not take turns").isEqualTo(revision);
  }

  @Test
  void aNewDriverDoesNotSwapTwoSickNodes() {
    scene = new HealthScene(2, 6, 1);
    scene.pauses.put(2, HealthScene.STUTTER);
    untilDegraded(2);
    scene.pauses.put(3, HealthScene.STUTTER);
    scene.driveFrom(1);
    scene.cluster.pass(ofMinutes(2));
    assertThat(scene.degraded()).containsExactly(2);
  }

  @Test
  void theNodeWithTheWorseProblemIsDegradedFirst() {
    scene.losePacketsOf(0.05, 1);
    untilDegraded(1);
    scene.losePacketsOf(0);
    scene.pauses.put(2, HealthScene.STUTTER);
    assertThat(untilDegraded(2)).isLessThan(ofSeconds(45));
    assertThat(scene.degraded()).containsExactly(2);
    scene.loss = (from, to) -> from >= BALANCER && to == 3 ? 1 : 0;
    assertThat(untilDegraded(3)).isLessThan(ofSeconds(4));
    assertThat(scene.degraded()).containsExactly(3);
  }

  @Test
  void aSilentNodeIsSuspectAfterTwoSecondsAndDeadAfterTenMinutes() {
    scene.cluster.down.add(3);
    assertThat(scene.until(() -> !scene.health(3).isAlive()))
        .isBetween(ofMillis(1_500), ofMillis(2_700));
    assertThat(scene.monitor.reports().hasResponded(3)).isFalse();
    assertThat(scene.until(() -> scene.health(3).isDead()))
        .isBetween(ofSeconds(599), ofSeconds(601));
    assertThat(scene.cluster.state.healthMarks().get(3).getLiveness())
        .isEqualTo(Liveness.LIVENESS_DEAD);
    assertThat(scene.degraded()).isEmpty();

    scene.driveFrom(2);
    assertThat(scene.until(() -> scene.health(3).isDead())).isBetween(ofSeconds(1), ofSeconds(3));
    scene.cluster.down.clear();
    assertThat(scene.until(() -> scene.cluster.state.healthMarks().isEmpty()))
        .isLessThan(ofSeconds(1));
  }

  @Test
  void aNodeThatOthersHearIsNeverDead() {
    scene.hidden.add(3);
    scene.cluster.pass(ofMinutes(11));
    assertThat(scene.health(3).state()).isEqualTo("suspect");
  }

  @Test
  void aNodeThatOnlyItsLeaderHearsIsNeverDead() {
    scene.cluster.down.add(3);
    scene.heardByLeader.add(3);
    scene.cluster.pass(ofMinutes(11));
    assertThat(scene.health(3).state()).isEqualTo("suspect");
  }

  @Test
  void aLeaderThatPausesNowAndThenDoesNotPutOffARepair() {
    scene.cluster.down.add(3);
    for (int minute = 0; minute < 11; minute++) {
      scene.heardByLeader.add(3);
      scene.cluster.pass(ofSeconds(2));
      scene.heardByLeader.clear();
      scene.cluster.pass(ofSeconds(58));
    }
    assertThat(scene.health(3).isDead()).isTrue();
  }

  @Test
  void aNewDriverStartsCountingAgain() {
    scene.cluster.down.add(3);
    scene.cluster.pass(ofMinutes(9));
    scene.driveFrom(2);
    assertThat(scene.until(() -> scene.health(3).isDead())).isGreaterThan(ofMinutes(10));
  }

  @Test
  void theTimeOfAStalledDriverCountsAgainstNoNode() {
    scene.cluster.down.add(3);
    scene.cluster.pass(ofSeconds(5));
    long end = scene.now() + ofMinutes(11).toNanos();
    scene.pauses.put(1, nanos -> Math.max(nanos, end));
    scene.cluster.pass(ofMinutes(11).plusSeconds(1));
    assertThat(scene.health(3).state()).isEqualTo("suspect");
    assertThat(scene.cluster.state.healthMarks()).containsOnlyKeys(3);
  }

  @Test
  void aReportForgetsWhatIsOlderThanItsWindow() {
    HealthScene.FixedCounters counters = scene.counters.get(2);
    counters.gcNanos = 4_000 * MILLIS;
    counters.fsyncs[20] = 50;
    counters.fsyncs[28] = 3;
    scene.cluster.pass(ofSeconds(1));
    assertThat(scene.reporters.get(2).report().getGcShare()).isBetween(0.39f, 0.44f);
    assertThat(scene.reporters.get(2).report().getFsyncP99Micros())
        .as("three slow fsyncs are outliers")
        .isBetween(1_000L, 2_100L);
    counters.fsyncs[28] = 10;
    scene.cluster.pass(ofSeconds(1));
    assertThat(scene.reporters.get(2).report().getFsyncP99Micros()).isBetween(268_000L, 537_000L);
    scene.cluster.pass(ofSeconds(11));
    assertThat(scene.reporters.get(2).report().getFsyncP99Micros()).isZero();
    assertThat(scene.health(2).score()).isEqualTo(Score.PERFECT);
  }
}
