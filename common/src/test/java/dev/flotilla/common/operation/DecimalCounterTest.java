package dev.flotilla.common.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DecimalCounterTest {
  private static OptionalLong parse(String text) {
    return DecimalCounter.parse(ByteString.copyFromUtf8(text));
  }

  @Test
  void signed64BitIntegersAreParsed() {
    for (long number : List.of(0L, 7L, -7L, 1_000_000L, Long.MAX_VALUE, Long.MIN_VALUE)) {
      assertThat(DecimalCounter.parse(DecimalCounter.toBytes(number))).hasValue(number);
      assertThat(DecimalCounter.toBytes(number).size()).isLessThanOrEqualTo(20);
    }
    assertThat(parse("007")).hasValue(7);
    assertThat(parse("-0")).hasValue(0);
  }

  @Test
  void malformedOrOverflowingNumbersAreRejected() {
    for (String text :
        List.of(
            "",
            "-",
            "+1",
            " 1",
            "1 ",
            "1\n",
            "1.0",
            "1e3",
            "0x1",
            "--1",
            "1-",
            "one",
            "\u0661",
            "9223372036854775808",
            "-9223372036854775809",
            "18446744073709551616",
            "99999999999999999999",
            "00000000000000000001")) {
      assertThat(parse(text)).as(text).isEmpty();
    }
  }
}
