package dev.flotilla.redis.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The payloads in hexadecimal are those of Redis 7.0. */
class RdbPayloadTest {
  private static ByteString payload(String text) {
    return RdbPayload.write(out -> out.u8(0).string(ByteString.copyFromUtf8(text)));
  }

  private static RdbInput input(String hex) {
    return RdbInput.of(ByteString.fromHex(hex), 1_000);
  }

  @Test
  void aStringHasTheBytesThatRedisGivesIt() {
    assertThat(payload("hello"))
        .isEqualTo(ByteString.fromHex("000568656c6c6f0a006372df766534200a"));
    assertThat(payload("-300")).isEqualTo(ByteString.fromHex("00c1d4fe0a00c6c48623febede2e"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0", "-0", "007", "-128", "128", "-32769", "2147483648", "text"})
  void whatIsWrittenIsRead(String text) {
    RdbInput body = RdbPayload.parse(payload(text)).orElseThrow().body();
    assertThat(body.u8()).isZero();
    assertThat(body.string(100).toStringUtf8()).isEqualTo(text);
    assertThat(body.isAtEnd()).isTrue();
  }

  @Test
  void everyChangedOrMissingByteFailsTheCheck() {
    ByteString whole = payload("hello");
    for (int i = 0; i < whole.size(); i++) {
      byte[] changed = whole.toByteArray();
      changed[i] ^= 1;
      assertThat(RdbPayload.parse(ByteString.copyFrom(changed))).isEmpty();
      assertThat(RdbPayload.parse(whole.substring(0, i))).isEmpty();
    }
  }

  @Test
  void aCompressedStringIsExpandedAndALongOneIsCut() {
    String hundred = "c3094064016161e0570001616107";
    assertThat(input(hundred).string(100).toStringUtf8()).isEqualTo("a".repeat(100));
    RdbInput in = input(hundred);
    assertThat(in.string(3).toStringUtf8()).isEqualTo("aaaa");
    assertThat(in.u8()).isEqualTo(7);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          807fffffff61                   | a length of 2147483647 passes the end, at byte 5
          81ffffffffffffffff             | a length of 18446744073709551615 passes the end, at byte 9
          82                             | a length has an unknown form, at byte 1
          c4                             | a string has an unknown form, at byte 1
          c201                           | it is cut off, at byte 2
          c302807fffffff0061             | a compressed string cannot have the length that it says, at byte 7
          c30c43e9000000000000000000000000 | the compressed strings are too large, at byte 4
          c302032000                     | a compressed string refers to bytes before its start, at byte 5
          c302020061                     | a compressed string is shorter than it says, at byte 5
          c30301016161                   | a compressed string is longer than it says, at byte 5
          """)
  void aCorruptStringIsRejectedWithTheErrorPosition(String hex, String message) {
    assertThatThrownBy(() -> input(hex).string(100))
        .isInstanceOf(RdbException.class)
        .hasMessage(message);
  }
}
