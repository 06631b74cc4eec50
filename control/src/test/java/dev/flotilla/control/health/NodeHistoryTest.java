package dev.flotilla.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.proto.health.v1.Symptom;
import org.junit.jupiter.api.Test;

/** Tests how soon a node is marked as degraded when no balancer can reach it. */
final class NodeHistoryTest {
  private static final HealthSettings SETTINGS = HealthSettings.DEFAULT;
  private static final Score NO_BALANCER = new Score(0, Symptom.SYMPTOM_NO_BALANCER, "");

  private final NodeHistory history = new NodeHistory(0, SETTINGS);
  private long nowNanos;

  @Test
  void aHealthyNodeIsDegradedAfterTwoReportsThatNoBalancerReachesIt() {
    report(20, Score.PERFECT, 0);
    report(2, NO_BALANCER, 0);
    assertThat(history.shouldDegrade(SETTINGS)).isTrue();
  }

  @Test
  void balancersGetTimeToFindANodeThatWasSilent() {
    report(20, Score.PERFECT, 0);
    for (int i = 0; i < 8; i++) {
      assess(Score.UNRESPONSIVE);
    }
    assertThat(history.isSuspect()).isTrue();
    report(15, NO_BALANCER, 0);
    assertThat(history.shouldDegrade(SETTINGS)).isFalse();
    report(7, NO_BALANCER, 0);
    assertThat(history.shouldDegrade(SETTINGS)).isTrue();
  }

  @Test
  void aNodeThatGetsNoCpuHasTheUsualWait() {
    report(59, NO_BALANCER, 0.5f);
    assertThat(history.shouldDegrade(SETTINGS)).isFalse();
    report(1, NO_BALANCER, 0.5f);
    assertThat(history.shouldDegrade(SETTINGS)).isTrue();
  }

  private void report(int times, Score score, float pausedShare) {
    HealthReport health = HealthReport.newBuilder().setPausedShare(pausedShare).build();
    for (int i = 0; i < times; i++) {
      history.onStatus(NodeStatus.newBuilder().setHealth(health).build(), nowNanos, SETTINGS);
      assess(score);
    }
  }

  private void assess(Score score) {
    nowNanos += SETTINGS.intervalNanos();
    history.updateSuspicion(nowNanos, SETTINGS);
    history.advance(SETTINGS.intervalNanos(), score, true, SETTINGS);
  }
}
