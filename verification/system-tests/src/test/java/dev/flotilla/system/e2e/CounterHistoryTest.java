package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class CounterHistoryTest {
  private final CounterHistory history = new CounterHistory(1);
  private final CounterHistory.Floor first = history.beginIncrement(0);

  @Test
  void concurrentIncrementsMayBeAnsweredInAnyOrder() {
    CounterHistory.Floor second = history.beginIncrement(0);
    history.incremented(0, first, 2, 20);
    history.incremented(0, second, 1, 10);
    assertThat(history.beginRead(0)).isEqualTo(new CounterHistory.Floor(2, 20));
  }

  @Test
  void aLostIncrementIsFound() {
    CounterHistory.Floor second = history.beginIncrement(0);
    history.incremented(0, first, 1, 10);
    assertThatThrownBy(() -> history.incremented(0, second, 1, 11))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void aDoubledIncrementIsFound() {
    assertThatThrownBy(() -> history.incremented(0, first, 2, 10))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void aStaleReadAndARevisionThatGoesBackAreFound() {
    history.incremented(0, first, 1, 10);
    assertThatThrownBy(() -> history.read(0, history.beginRead(0), 0, 0))
        .isInstanceOf(AssertionError.class);
    assertThatThrownBy(() -> history.incremented(0, history.beginIncrement(0), 2, 9))
        .isInstanceOf(AssertionError.class);
  }
}
