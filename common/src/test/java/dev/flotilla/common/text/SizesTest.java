package dev.flotilla.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code StartScriptMemoryTest} has more sizes, which it also gives to the start script. */
final class SizesTest {
  @Test
  void sizesAreBinaryOrPlain() {
    assertThat(Sizes.parse("4KiB")).isEqualTo(4096);
    assertThat(Sizes.parse("1GiB")).isEqualTo(1L << 30);
    assertThat(Sizes.parse("17")).isEqualTo(17);
    assertThat(Sizes.parse("17B")).isEqualTo(17);
    assertThat(Sizes.parse("4 kb")).isEqualTo(4096);
    assertThat(Sizes.parse("0")).isZero();
    assertThat(Sizes.parse("0.1KiB")).isEqualTo(102);
    assertThat(Sizes.parse("999999999999999")).isEqualTo(999_999_999_999_999L);
    assertThat(Sizes.parse("8589934591GiB")).isEqualTo(8_589_934_591L << 30);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"999999999999999GiB", "8388608TiB", "0.0001KiB", "1.000", "0.5B", "75%", "-1", ""})
  void invalidAmbiguousOrOverflowingSizesAreRefused(String text) {
    assertThatExceptionOfType(InvalidValueException.class)
        .isThrownBy(() -> Sizes.parse(text))
        .withMessageContainingAll("such as 4KiB", "found \"" + text + "\"");
  }

  @Test
  void formatAndParseRoundTrip() {
    for (long bytes : List.of(0L, 1L, 1023L, 1024L, 5L << 20, 3L << 30, (1L << 30) + 1)) {
      assertThat(Sizes.parse(Sizes.format(bytes))).isEqualTo(bytes);
    }
  }
}
