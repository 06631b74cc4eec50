package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.EnumMap;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Only the long form of {@link SoakIT} judges the history, so CI would not notice a broken check.
 */
final class UsageHistoryTest {
  private static final int ROUNDS = 120;
  private static final double STEADY = 100;

  @ParameterizedTest
  @EnumSource
  void growthInTheFirstHalfIsAllowed(Resource resource) {
    history(resource, round -> 10 * Math.min(round, ROUNDS / 2)).assertLevelsOff();
  }

  @ParameterizedTest
  @EnumSource
  void steadyGrowthFails(Resource resource) {
    assertThatThrownBy(history(resource, round -> STEADY + 3 * round)::assertLevelsOff)
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("n1", resource.heading());
  }

  private static UsageHistory history(Resource varying, IntToDoubleFunction figure) {
    UsageHistory history = new UsageHistory();
    for (int round = 0; round < ROUNDS; round++) {
      Map<Resource, Double> usage = new EnumMap<>(Resource.class);
      for (Resource resource : Resource.values()) {
        usage.put(resource, resource == varying ? figure.applyAsDouble(round) : STEADY);
      }
      history.add(Map.of("n1", usage));
    }
    return history;
  }
}
