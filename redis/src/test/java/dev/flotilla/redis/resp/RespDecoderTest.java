package dev.flotilla.redis.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.testing.Fuzzer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RespDecoderTest {
  private static final String TOO_LARGE =
      "skips: ERR a command or MULTI may have at most 16 MiB, including overhead"
          + InputLimits.RAISE_LIMIT_HINT;
  private static final String PING = "*1\r\n$4\r\nPING\r\n";

  private final RespDecoder decoder = new RespDecoder(InputLimits.MINIMUM);

  /** Feeds pieces of the given size, and describes what the decoder finds. */
  private static List<String> decode(RespDecoder decoder, byte[] input, int pieceBytes) {
    List<String> found = new ArrayList<>();
    long sinceCommand = 0;
    for (int from = 0; from < input.length; from += pieceBytes) {
      ByteBuffer piece = ByteBuffer.wrap(input, from, Math.min(pieceBytes, input.length - from));
      while (piece.hasRemaining()) {
        int before = piece.position();
        Decoded next = decoder.next(piece);
        sinceCommand += piece.position() - before;
        // The worst case is empty arguments, which take six bytes each on the wire.
        if (piece.position() == before || decoder.heapBytes() > 8 * sinceCommand) {
          throw new AssertionError("no progress, or memory for bytes that have not arrived");
        }
        if (next != null) {
          found.add(describe(next));
          sinceCommand = 0;
        }
      }
    }
    return found;
  }

  private static String describe(Decoded decoded) {
    return switch (decoded) {
      case Decoded.Command(List<ByteString> words, _) ->
          words.stream().map(word -> word.toString(ISO_8859_1)).collect(Collectors.joining("|"));
      case Decoded.Oversized(Reply.Failure error, _, _) -> "skips: " + error.text().toStringUtf8();
      case Decoded.Malformed(Reply.Failure error) -> "closes: " + error.text().toStringUtf8();
      case Decoded.HttpLine _ -> "http";
    };
  }

  private List<String> decode(String input) {
    return decode(decoder, input.getBytes(ISO_8859_1), Integer.MAX_VALUE);
  }

  @Test
  void aPipelineMayMixArraysInlineCommandsAndEmptyOnes() {
    assertThat(decode(PING + "*0\r\n*-1\r\n\r\nset a  b\n*2\r\n$0\r\n\r\n$3\r\n\r\n\0\r\n"))
        .containsExactly("PING", "set|a|b", "|\r\n\0");
    assertThat(decoder.isInsideCommand()).isFalse();
    assertThat(decoder.heapBytes()).isZero();
  }

  @Test
  void inlineCommandsHaveTheQuotesOfRedisCli() {
    assertThat(decode("a \"b c\" 'd \\' \\n' \"\\x41\\n\\\"\\xzz\" x\"y z\" \"\"\r\n"))
        .containsExactly("a|b c|d ' \\n|A\n\"xzz|xy z|");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      value = {
        "*x; invalid multibulk length",
        "*~; invalid multibulk length",
        "*01~; invalid multibulk length",
        "*3000000000~; invalid multibulk length",
        "*1111111111111111111111; invalid multibulk length",
        "*1~PING~; expected '$', got 'P'",
        "*1~$-1~; invalid bulk length",
        "*1~$2000000000~; invalid bulk length",
        "*1~$1~ab~; a bulk string is longer than announced",
        "get \"a~; unbalanced quotes in request",
        "get 'a'b~; unbalanced quotes in request",
      })
  void nothingIsDecodedAfterMalformedInput(String input, String problem) {
    assertThat(decode(input.replace("~", "\r\n") + "\r\n" + PING))
        .containsExactly("closes: ERR Protocol error: " + problem);
  }

  @Test
  void anEndlessLineIsRefused() {
    assertThat(decode("a".repeat(RespDecoder.MAX_LINE_BYTES))).isEmpty();
    assertThat(describe(decoder.next(ByteBuffer.wrap(new byte[1]))))
        .isEqualTo("closes: ERR Protocol error: too big inline request");
    assertThat(decoder.heapBytes()).isZero();
  }

  @Test
  void theBodyOfAnHttpRequestIsNeverDecoded() {
    assertThat(decode("POST / HTTP/1.1\r\n\r\nflushall\r\n")).containsExactly("http");
    byte[] put = "PUT / HTTP/1.1\r\nhost: a\r\n\r\nflushall\r\n".getBytes(ISO_8859_1);
    assertThat(decode(new RespDecoder(InputLimits.MINIMUM), put, 3))
        .containsExactly("PUT|/|HTTP/1.1", "http");
  }

  @Test
  void anAnnouncedLengthTakesNoMemory() {
    assertThat(decode("*100000\r\n$8000000\r\nabc")).isEmpty();
    assertThat(decoder.heapBytes()).isEqualTo(3);
  }

  @Test
  void aLargeValueArrivesWholeUpToTheConfiguredLimit() {
    String value = "0123456789".repeat(900_000);
    String set = "*3\r\n$3\r\nset\r\n$1\r\nk\r\n$9000000\r\n" + value + "\r\n" + PING;
    RespDecoder raised = new RespDecoder(InputLimits.MINIMUM.withMaxValueBytes(9_000_000));

    assertThat(
            decode(raised, set.getBytes(ISO_8859_1), 70_001)
                .equals(List.of("set|k|" + value, "PING")))
        .isTrue();
    assertThat(raised.heapBytes()).isZero();
    assertThat(decode(decoder, set.getBytes(ISO_8859_1), 70_001).getFirst())
        .contains("4194304 bytes (limits.value-bytes)");
  }

  @Test
  void aValueBeyondTheLimitOfRedisIsRefusedAndSkipped() {
    RespDecoder standard = new RespDecoder(InputLimits.MINIMUM.withMaxValueBytes(512 << 20));
    String set = "*3\r\n$3\r\nset\r\n$1\r\nk\r\n$" + (513 << 20) + "\r\n";

    assertThat(decode(standard, set.getBytes(ISO_8859_1), 100))
        .containsExactly("skips: ERR a value exceeds the fixed limit of 536870912 bytes");
    byte[] piece = new byte[1 << 20];
    for (int i = 0; i < 513; i++) {
      assertThat(decode(standard, piece, piece.length)).isEmpty();
    }
    assertThat(standard.heapBytes()).isZero();
    assertThat(decode(standard, ("\r\n" + PING).getBytes(ISO_8859_1), 100)).containsExactly("PING");
  }

  @Test
  void anOversizedCommandIsRefusedAtOnceAndSkipped() {
    int size = RespDecoder.MAX_ARGUMENT_BYTES + 1;
    assertThat(decode("*3\r\n$3\r\nset\r\n$" + size + "\r\n"))
        .containsExactly(
            "skips: ERR an argument that is no value exceeds the fixed limit of 8388608 bytes");
    assertThat(decode("x".repeat(size))).isEmpty();
    assertThat(decoder.heapBytes()).isZero();
    assertThat(decode("\r\n$1\r\nv\r\n" + PING)).containsExactly("PING");
  }

  @Test
  void aCommandWithTooManyArgumentsIsRefusedAndSkipped() {
    int count = InputLimits.MINIMUM.maxBytes() / RespDecoder.ARGUMENT_OVERHEAD_BYTES + 1;
    assertThat(decode("*" + count + "\r\n" + "$0\r\n\r\n".repeat(count) + PING))
        .containsExactly(TOO_LARGE, "PING");
  }

  @Test
  void aPayloadMayTakeAllMemoryThatAnOpenMultiLeaves() {
    String restore = "*4\r\n$7\r\nRESTORE\r\n$1\r\nk\r\n$1\r\n0\r\n$" + (9 << 20) + "\r\n";
    assertThat(decode(restore)).isEmpty();
    assertThat(decode("x".repeat(9 << 20) + "\r\n")).hasSize(1);
    decoder.setRetainedBytes(7 << 20);
    assertThat(decode(restore)).containsExactly(TOO_LARGE);
  }

  @Test
  void aCommandCanBeDroppedAtAnyByteOfItsWords() {
    String command = "*2\r\n$4\r\necho\r\n$10\r\n0123456789\r\n";
    for (int cut = 4; cut < command.length(); cut++) {
      assertThat(decode(command.substring(0, cut))).isEmpty();
      assertThat(decoder.skipCommand()).isTrue();
      assertThat(decoder.heapBytes()).isZero();
      assertThat(decode(command.substring(cut) + PING)).containsExactly("PING");
    }
  }

  @Test
  void anUnauthenticatedClientMaySendOnlySmallCommands() {
    decoder.setAuthenticated(false);
    assertThat(decode("*2\r\n$4\r\nauth\r\n$16385\r\n"))
        .containsExactly("closes: ERR Protocol error: unauthenticated bulk length");
    RespDecoder other = new RespDecoder(InputLimits.MINIMUM);
    other.setAuthenticated(false);
    assertThat(decode(other, "*11\r\n".getBytes(ISO_8859_1), 1))
        .containsExactly("closes: ERR Protocol error: unauthenticated multibulk length");
  }

  @Test
  void encodedCommandsAreDecodedFromChunksOfAnySize() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      List<ByteString> words = new ArrayList<>();
      for (int i = random.nextInt(5); i >= 0; i--) {
        byte[] word = new byte[random.nextInt(1 << random.nextInt(12))];
        random.nextBytes(word);
        words.add(ByteString.copyFrom(word));
      }
      byte[] bytes = RespEncoder.encode(RespVersion.RESP2, Reply.bulks(words)).toByteArray();
      assertThat(decode(decoder, bytes, 1 + random.nextInt(100)))
          .containsExactly(describe(new Decoded.Command(words, 0)));
    }
  }

  @Test
  void anyInputIsDecodedTheSameInAnyPiecesAndInBoundedMemory() {
    Fuzzer.of("Redis's protocol")
        .examples(
            PING + PING,
            "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$12\r\nhello\r\nworld\r\n",
            "*2\r\n$4\r\nECHO\r\n$9000000\r\nabc",
            "*200000\r\n$0\r\n\r\n$1\r\na\r\n",
            "set k \"a\\x20b\\n\" 'c\\'d'\r\n*0\r\nping\n",
            "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        .inputs(5_000)
        .run(input -> {
          List<String> whole =
              decode(new RespDecoder(InputLimits.MINIMUM), input, Integer.MAX_VALUE);
          assertThat(decode(new RespDecoder(InputLimits.MINIMUM), input, 1)).isEqualTo(whole);
          assertThat(decode(new RespDecoder(InputLimits.MINIMUM), input, 7)).isEqualTo(whole);
        });
  }
}
