package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TimeSpentTest {
  @Test
  void waitsForSeveralGroupsAtOnceCountOnce() {
    PhaseTimer timer = new PhaseTimer(LatencyPhase.READING, 100);
    timer.onWait(LatencyPhase.LEADER, 1, 110, 500);
    timer.onWait(LatencyPhase.LEADER, 2, 110, 600);
    timer.onRetry();
    timer.enter(LatencyPhase.COMMITTING, 620);

    TimeSpent spent = TimeSpent.of(timer, 700, 700);

    assertThat(spent.nanos())
        .isEqualTo(
            Map.of(
                LatencyPhase.QUEUED, 100L,
                LatencyPhase.READING, 30L,
                LatencyPhase.LEADER, 490L,
                LatencyPhase.COMMITTING, 80L));
    assertThat(spent.longestPhase()).isEqualTo(LatencyPhase.LEADER);
    assertThat(spent.group()).isEqualTo(2);
    assertThat(spent.restarts()).isEqualTo(1);
  }

  @Test
  void thePartsNeverExceedTheWhole() {
    PhaseTimer timer = new PhaseTimer(LatencyPhase.READING, 0);
    timer.enter(LatencyPhase.COMPUTING, 100);

    assertThat(TimeSpent.of(timer, 200, 400).nanos())
        .isEqualTo(Map.of(LatencyPhase.READING, 50L, LatencyPhase.COMPUTING, 150L));
  }
}
