package dev.flotilla.bench.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTrial;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WarmUpCurveTest {

  @Test
  void oneLuckySliceIsNotFullSpeed() {
    assertThat(curve(10, 95, 50, 80, 100, 100).summarizeUntil(90).details())
        .isEqualTo(Map.of(GrowthTrial.SECONDS_TO_FULL_SPEED, 12.0));
  }

  @Test
  void aClusterThatStaysSlowSaysSo() {
    assertThat(curve(10, 20, 30).summarizeUntil(90).details())
        .isEqualTo(
            Map.of(
                GrowthTrial.SECONDS_TO_FULL_SPEED, 9.0, GrowthTrial.FULL_SPEED_NOT_REACHED, 1.0));
  }

  @Test
  void theLoadEndsAtTheGoal() throws Exception {
    Iterator<Integer> rates = List.of(10, 80, 100, 100).iterator();

    WarmUpCurve curve = WarmUpCurve.measure(_ -> new Reading(rates.next(), 3, 0, 0, 0, 0), 600, 90);

    assertThat(curve.rates()).containsExactly(10L, 80L, 100L);
  }

  private static WarmUpCurve curve(double... rates) {
    return new WarmUpCurve(
        IntStream.range(0, rates.length)
            .mapToObj(i -> new WarmUpCurve.Slice(3.0 * (i + 1), rates[i], 0))
            .toList());
  }
}
