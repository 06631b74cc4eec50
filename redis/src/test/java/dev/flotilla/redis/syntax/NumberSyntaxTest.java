package dev.flotilla.redis.syntax;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NumberSyntaxTest {
  @ParameterizedTest
  @ValueSource(longs = {0, 7, -7, 10, Long.MAX_VALUE, Long.MIN_VALUE})
  void integersAreReadAsTheyAreWritten(long value) {
    assertThat(Integers.parse(Integers.format(value))).hasValue(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "-",
        "-0",
        "+1",
        "01",
        " 1",
        "1 ",
        "1.0",
        "9223372036854775808",
        "-9223372036854775809",
        "18446744073709551617"
      })
  void malformedIntegersAreRejected(String text) {
    assertThat(Integers.parse(copyFromUtf8(text))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "1.5, 1.5",
    ".5, 0.5",
    "5., 5",
    "+1E2, 100",
    "-0x1.8p1, -3",
    "0x10, 16",
    "-INF, -Infinity",
    "infinity, Infinity",
    "0e999999999999, 0",
    "5e-324, 4.9e-324"
  })
  void doublesAreReadAsInC(String text, double value) {
    assertThat(Floats.parse(copyFromUtf8(text))).hasValue(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        ".",
        "nan",
        " 1",
        "1 ",
        "1e",
        "1f",
        "1d",
        "0x",
        "1e5000",
        "1e-5000",
        "1e99999999999",
        "1.2.3"
      })
  void malformedFloatsAreRejected(String text) {
    assertThat(Floats.parse(copyFromUtf8(text))).isEmpty();
    assertThat(LongDouble.parse(copyFromUtf8(text))).isNull();
  }

  @Test
  void rangeBoundsAcceptEmptyTextLeadingSpaceAndOverflow() {
    assertThat(Floats.parseBound(ByteString.EMPTY)).hasValue(0);
    assertThat(Floats.parseBound(copyFromUtf8(" 1e999"))).hasValue(Double.POSITIVE_INFINITY);
    assertThat(Floats.parseBound(copyFromUtf8(" "))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0.1, 0.2, 0.3",
    "10.50, 0.1, 10.6",
    "5.0e3, 2.0e2, 5200",
    "1000, 1.8, 1001.79999999999999999",
    "18446744073709551616, 1, 18446744073709551616",
    "18446744073709551616, 3, 18446744073709551620",
    "0.1, -0.1, 0",
    "-1e-18, 0, 0"
  })
  void sumsAreThoseOfLongDoubles(String a, String b, String sum) {
    assertThat(number(a).plus(number(b)).format().toStringUtf8()).isEqualTo(sum);
  }

  @Test
  void aSumCanBeInfinite() {
    assertThat(number("1e4932").isInfinite()).isFalse();
    assertThat(number("1e4932").plus(number("1e4932")).isInfinite()).isTrue();
    assertThat(number("inf").plus(number("-inf")).isInfinite()).isTrue();
  }

  private static LongDouble number(String text) {
    return Objects.requireNonNull(LongDouble.parse(copyFromUtf8(text)));
  }
}
