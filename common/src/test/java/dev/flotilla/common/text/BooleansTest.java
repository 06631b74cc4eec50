package dev.flotilla.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BooleansTest {
  @ParameterizedTest
  @CsvSource({"true, false", "TRUE, False", "yes, no", "On, OFF", "1, 0"})
  void trueAndFalseHaveSeveralSpellings(String yes, String no) {
    assertThat(Booleans.parse(yes + "\r")).isTrue();
    assertThat(Booleans.parse(" " + no)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "2", "ture", "null"})
  void nothingElseCountsAsFalse(String text) {
    assertThatExceptionOfType(InvalidValueException.class)
        .isThrownBy(() -> Booleans.parse(text))
        .withMessageContainingAll("true or false", "found \"" + text + "\"");
  }
}
