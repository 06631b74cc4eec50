package dev.flotilla.bench.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTurn;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class MoveForecastTest {
  private final MoveForecast forecast = new MoveForecast();

  @Test
  void theLastAnswerWithinTenSecondsCounts() {
    forecast.seen(5, 100);
    forecast.seen(9.75, 30);
    forecast.seen(10.25, 40);
    forecast.seen(50, 0);

    assertThat(details()).isEqualTo(Map.of(GrowthTurn.ANNOUNCED, 30.0, GrowthTurn.LEFT, 40.25));
  }

  @Test
  void aShortMoveOwesNoForecast() {
    forecast.seen(9.75, 1);
    forecast.seen(10.25, 0);

    assertThat(details()).isEmpty();
  }

  private Map<String, Double> details() {
    return forecast.addTo(new Reading(1, 1, 0, 0, 0, 0)).details();
  }
}
