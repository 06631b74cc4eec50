package dev.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CpuRatioTest {
  private static List<Sample> rounds(double... cpuMicros) {
    return Arrays.stream(cpuMicros)
        .mapToObj(cpu ->
            new Sample(
                Experiment.REDIS_WRITES,
                Subject.FLOTILLA,
                1,
                1,
                1,
                0,
                0,
                0,
                cpu,
                0,
                0,
                "",
                Map.of()))
        .toList();
  }

  @Test
  void driftThatAffectsBothBuildsAddsNoError() {
    assertThat(CpuRatio.of(rounds(5, 10, 15, 10, 5), rounds(10, 20, 30, 20, 10)))
        .contains(new CpuRatio(0.5, 0));
  }

  @Test
  void oneExpensiveRoundRaisesTheRatioAndTheError() {
    assertThat(CpuRatio.of(rounds(10, 10, 10, 10, 60), rounds(10, 10, 10, 10, 10)))
        .contains(new CpuRatio(2, 1));
  }

  @Test
  void tooFewRoundsGiveNoResult() {
    assertThat(CpuRatio.of(rounds(1, 2), rounds(1, 2))).isEmpty();
  }
}
