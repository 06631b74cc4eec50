package dev.flotilla.bench.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTrial;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class MoveForecastTest {
  private final MoveForecast forecast = new MoveForecast();

  @Test
  void theLastAnswerWithinTenSecondsCounts() {
    forecast.recordProgress(5, 100);
    forecast.recordProgress(9.75, 30);
    forecast.recordProgress(10.25, 40);
    forecast.recordProgress(50, 0);

    assertThat(details())
        .isEqualTo(
            Map.of(
                GrowthTrial.ESTIMATED_SECONDS_LEFT, 30.0, GrowthTrial.ACTUAL_SECONDS_LEFT, 40.25));
  }

  @Test
  void aShortMoveOwesNoForecast() {
    forecast.recordProgress(9.75, 1);
    forecast.recordProgress(10.25, 0);

    assertThat(details()).isEmpty();
  }

  private Map<String, Double> details() {
    return forecast.addTo(new Reading(1, 1, 0, 0, 0, 0)).details();
  }
}
