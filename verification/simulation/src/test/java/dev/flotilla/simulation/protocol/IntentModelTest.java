package dev.flotilla.simulation.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.simulation.protocol.IntentModel.Rule;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class IntentModelTest {
  @Test
  void theProtocolHoldsInEveryState() {
    IntentModel.Result result = IntentModel.check(EnumSet.noneOf(Rule.class));
    assertThat(result.failure()).isEmpty();
    assertThat(result.states()).isGreaterThan(50_000);
  }

  @ParameterizedTest
  @EnumSource
  void eachRuleIsNeeded(Rule rule) {
    assertThat(IntentModel.check(EnumSet.of(rule)).failure()).isNotEmpty();
  }
}
