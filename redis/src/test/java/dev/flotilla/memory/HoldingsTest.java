package dev.flotilla.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HoldingsTest {
  private final Holdings holdings = new Holdings();
  private final List<String> released = new ArrayList<>();

  @Test
  void releasesRunOnceInReverseOrderEvenIfRegisteredAfterClose() {
    holdings.onClose(() -> released.add("older"));
    holdings.onClose(() -> released.add("newer"));
    holdings.close();
    holdings.onClose(() -> released.add("late"));
    holdings.close();
    assertThat(released).containsExactly("newer", "older", "late");
  }

  @Test
  void aFailedReleaseLeaksNothingElse() {
    holdings.onClose(() -> released.add("older"));
    holdings.onClose(() -> {
      throw new ArithmeticException();
    });
    assertThatThrownBy(holdings::close).hasCauseInstanceOf(ArithmeticException.class);
    assertThat(released).containsExactly("older");
  }
}
