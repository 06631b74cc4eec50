package dev.flotilla.raft.apply;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StepCostsTest {
  private static final long MILLI = 1_000_000;

  private final StepCosts costs = new StepCosts();

  @Test
  void aStepIsNotChargedForTheCommandsAroundIt() {
    for (int i = 0; i < 50; i++) {
      costs.onCommandsAlone(20 * MILLI, 200);
      costs.onCommandsAlone(MILLI, 0);
    }

    assertThat(costs.ofStepAmong(22 * MILLI, 200) / MILLI).isEqualTo(2);
    assertThat(costs.ofStepAmong(2 * MILLI, 0)).isEqualTo(2 * MILLI);
    assertThat(costs.ofStepAmong(MILLI, 99)).isEqualTo(MILLI / 100);
  }
}
