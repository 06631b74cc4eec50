package dev.flotilla.redis.resp;

import static dev.flotilla.redis.resp.RespVersion.RESP2;
import static dev.flotilla.redis.resp.RespVersion.RESP3;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RespEncoderTest {
  private static final ByteString DIGITS = ByteString.copyFromUtf8("123");

  private static void assertEncoded(Reply reply, String resp2, String resp3) {
    assertThat(RespEncoder.encode(RESP2, reply).toStringUtf8().replace("\r\n", "~"))
        .isEqualTo(resp2);
    assertThat(RespEncoder.encode(RESP3, reply).toStringUtf8().replace("\r\n", "~"))
        .isEqualTo(resp3);
  }

  @Test
  void eachTypeHasItsFormInBothVersions() {
    List<Reply> two = List.of(Reply.bulk("a"), Reply.real(1.5));
    assertEncoded(Reply.OK, "+OK~", "+OK~");
    assertEncoded(
        Reply.integer(Long.MIN_VALUE), ":-9223372036854775808~", ":-9223372036854775808~");
    assertEncoded(Reply.integer(100), ":100~", ":100~");
    assertEncoded(Reply.EMPTY_BULK, "$0~~", "$0~~");
    assertEncoded(Reply.NULL, "$-1~", "_~");
    assertEncoded(Reply.NULL_ARRAY, "*-1~", "_~");
    assertEncoded(Reply.array(Reply.EMPTY_ARRAY, Reply.ZERO), "*2~*0~:0~", "*2~*0~:0~");
    assertEncoded(Reply.map(two), "*2~$1~a~$3~1.5~", "%1~$1~a~,1.5~");
    assertEncoded(Reply.set(two), "*2~$1~a~$3~1.5~", "~2~$1~a~,1.5~");
    assertEncoded(new Reply.Push(two), "*2~$1~a~$3~1.5~", ">2~$1~a~,1.5~");
    assertEncoded(Reply.pairs(two), "*2~$1~a~$3~1.5~", "*1~*2~$1~a~,1.5~");
    assertEncoded(new Reply.Bool(true), ":1~", "#t~");
    assertEncoded(new Reply.BigNumber(DIGITS), "$3~123~", "(123~");
    assertEncoded(Reply.text("hi"), "$2~hi~", "=6~txt:hi~");
    assertEncoded(new Reply.Versioned(Reply.ONE, Reply.NULL), ":1~", "_~");
  }

  @Test
  void aLineBreakInAnErrorCannotForgeAReply() {
    assertEncoded(Reply.error("ERR a\r\n+OK"), "-ERR a  +OK~", "-ERR a  +OK~");
  }

  @Test
  void doublesHaveTheFewestDigits() {
    assertThat(
            DoubleStream.of(
                    3,
                    -0.0,
                    0.1,
                    0.1 + 0.2,
                    1e17,
                    1e19,
                    12345678901234e7,
                    1e-5,
                    -1.5e-7,
                    1e100,
                    Double.NaN)
                .mapToObj(DoubleText::of))
        .containsExactly(
            "3",
            "-0",
            "0.1",
            "0.30000000000000004",
            "100000000000000000",
            "1e+19",
            "123456789012340000000",
            "0.00001",
            "-1.5e-7",
            "1e+100",
            "nan");
  }

  @Test
  void aDoubleKeepsItsValue() {
    Random random = new Random(1);
    for (int i = 0; i < 10_000; i++) {
      double value = Math.scalb(random.nextDouble(-1, 1), random.nextInt(-1080, 1024));
      assertThat(Double.parseDouble(DoubleText.of(value))).isEqualTo(value);
    }
  }

  /** Redis 8.8 has written these texts. Most are not the shortest or the closest ones. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "1.0696019201380814e+294",
        "2.1153038126476742e-68",
        "1826751322355035.7",
        "1825938621236156.3",
        "2.3694598560000001e+5",
        "0.0077335599999999996",
        "-37.446574149999996",
        "1.7272224001234567e+9",
        "5e-324"
      })
  void aDoubleHasRedissDigitsAndNotation(String text) {
    assertThat(DoubleText.of(Double.parseDouble(text))).isEqualTo(text);
  }

  @Test
  void doublesCanBeWrittenWithSeventeenDigits() {
    assertThat(
            DoubleStream.of(3, -0.0, 0.1, 1e17, 1e-5, -1.25e-4, 1e100, Double.NEGATIVE_INFINITY)
                .mapToObj(DoubleText::withAllDigits))
        .containsExactly(
            "3",
            "-0",
            "0.10000000000000001",
            "1e+17",
            "1.0000000000000001e-05",
            "-0.000125",
            "1e+100",
            "-inf");
  }

  @Test
  void anyRepliesFitTheirEstimateAndComeOutTheSameInAnyChunks() {
    Random random = new Random(1);
    for (int round = 0; round < 500; round++) {
      RespEncoder encoder = new RespEncoder();
      ByteString expected = ByteString.EMPTY;
      for (int i = 0; i < 3; i++) {
        RespVersion version = random.nextBoolean() ? RESP2 : RESP3;
        Reply reply = any(random, 3);
        ByteString whole = RespEncoder.encode(version, reply);
        assertThat(encoder.add(version, reply)).isGreaterThanOrEqualTo(whole.size());
        expected = expected.concat(whole);
      }
      ByteString sent = ByteString.EMPTY;
      while (!encoder.isEmpty()) {
        ByteBuffer chunk = ByteBuffer.allocate(RespEncoder.MIN_FREE_BYTES + random.nextInt(40));
        encoder.fill(chunk);
        assertThat(chunk.position()).isPositive();
        sent = sent.concat(ByteString.copyFrom(chunk.flip()));
      }
      assertThat(sent).isEqualTo(expected);
    }
  }

  private static Reply any(Random random, int depth) {
    List<Reply> items = new ArrayList<>();
    for (int i = depth == 0 ? 0 : 2 * random.nextInt(3); i > 0; i--) {
      items.add(any(random, depth - 1));
    }
    String text = "x\r\n".repeat(random.nextInt(50));
    return switch (random.nextInt(10)) {
      case 0 -> Reply.bulk(text);
      case 1 -> Reply.error(text);
      case 2 -> Reply.text(text);
      case 3 -> Reply.integer(random.nextLong());
      case 4 -> Reply.real(Double.longBitsToDouble(random.nextLong()));
      case 5 -> Reply.map(items);
      case 6 -> Reply.pairs(items);
      case 7 -> new Reply.Versioned(Reply.NULL, Reply.set(items));
      default -> Reply.array(items);
    };
  }
}
