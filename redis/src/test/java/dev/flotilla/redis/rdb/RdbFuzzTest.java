package dev.flotilla.redis.rdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the RDB parser. For a longer run, set {@code -Dflotilla.fuzz.rounds=100000} and any {@code
 * flotilla.fuzz.seed}.
 */
class RdbFuzzTest {
  private static final long SEED = Long.getLong("flotilla.fuzz.seed", 1);
  private static final int ROUNDS = Integer.getInteger("flotilla.fuzz.rounds", 400);
  private static final int[] TELLING = {0, 1, 0x3F, 0x7F, 0x80, 0x81, 0xC3, 0xF0, 0xFE, 0xFF};

  private final SplittableRandom random = new SplittableRandom(SEED);

  static List<String> names() {
    return RecordedFiles.NAMES;
  }

  private ByteString changed(ByteString original) {
    ByteString bytes = original;
    for (int left = random.nextInt(1, 4); left > 0 && !bytes.isEmpty(); left--) {
      int at = random.nextInt(bytes.size());
      int from = random.nextInt(original.size());
      byte[] run = new byte[random.nextInt(4) == 0 ? random.nextInt(1, 10) : 1];
      Arrays.fill(run, (byte) TELLING[random.nextInt(TELLING.length)]);
      ByteString put =
          switch (random.nextInt(5)) {
            case 0 -> ByteString.copyFrom(run);
            case 1 -> ByteString.copyFrom(new byte[] {(byte) (bytes.byteAt(at) + 1)});
            case 2 -> original.substring(from, Math.min(original.size(), from + run.length));
            case 3 -> ByteString.EMPTY;
            default -> ByteString.copyFrom(new byte[] {(byte) random.nextInt()});
          };
      int end = at + (random.nextInt(4) == 0 ? random.nextInt(3) : put.size());
      bytes =
          bytes.substring(0, at).concat(put).concat(bytes.substring(Math.min(end, bytes.size())));
    }
    return bytes;
  }

  private static void assertRefused(byte[] file, String what) {
    assertThatThrownBy(() -> RecordedFiles.read(file), what)
        .isInstanceOf(RdbException.class)
        .hasMessageContaining(", at byte ");
  }

  @ParameterizedTest
  @MethodSource("names")
  void aCutOrAFlippedBitIsAlwaysFound(String name) {
    byte[] file = RecordedFiles.bytes(name);
    for (int round = 0; round < ROUNDS / 4; round++) {
      int at = round < 10 ? file.length - 1 - round : random.nextInt(file.length);
      assertRefused(Arrays.copyOf(file, at), "cut at " + at);
      byte[] flipped = file.clone();
      flipped[at] ^= (byte) (1 << random.nextInt(8));
      assertRefused(flipped, "flipped at " + at);
    }
  }

  @ParameterizedTest
  @MethodSource("names")
  void aFileWithoutAChecksumIsReadOrRefusedAndNothingElse(String name) {
    ByteString file = ByteString.copyFrom(RecordedFiles.bytes(name));
    ByteString body = file.substring(0, file.size() - Long.BYTES);
    int refused = 0;
    for (int round = 0; round < ROUNDS; round++) {
      try {
        RecordedFiles.read(changed(body).concat(ByteString.copyFrom(new byte[8])).toByteArray());
      } catch (RdbException e) {
        refused++;
      }
    }
    assertThat(refused).isBetween(ROUNDS / 4, ROUNDS - 1);
  }

  /**
   * Returns the recorded files' values in their original encoding, each prefixed with its RDB type
   * byte.
   */
  private static List<ByteString> bodies() {
    List<ByteString> bodies = new ArrayList<>();
    for (String name : RecordedFiles.NAMES) {
      ByteString file = ByteString.copyFrom(RecordedFiles.bytes(name));
      RdbFileReader reader = new RdbFileReader(file.newInput(), RecordedFiles.LIMITS, 0);
      for (RdbFileReader.Content next = reader.next(); next != null; next = reader.next()) {
        if (next instanceof RdbFileReader.Key key) {
          int start = (int) reader.position();
          reader.value(_ -> {});
          int code = (int) key.position();
          bodies.add(
              file.substring(code, code + 1)
                  .concat(file.substring(start, (int) reader.position())));
        }
      }
    }
    return bodies;
  }

  /**
   * Counts the payload's elements. Excludes consumers, because restoring an entry released by XNACK
   * adds one.
   */
  private static long count(ByteString payload) {
    return RecordedFiles.ofPayload(payload).elements().stream()
        .filter(element -> !(element instanceof Element.Consumer))
        .count();
  }

  @Test
  void aPayloadIsRestoredWholeOrChangesNothing() {
    RedisFixture redis = new RedisFixture();
    List<ByteString> bodies = bodies();
    Reply before = Reply.NULL;
    int restored = 0;
    for (int round = 0; round < ROUNDS; round++) {
      ByteString payload = RecordedFiles.sealed(changed(bodies.get(random.nextInt(bodies.size()))));
      String what = HexFormat.of().formatHex(payload.toByteArray());
      Reply reply = redis.run(DumpCommandsTest.restore("k", 0, payload, "REPLACE"));
      Reply after = redis.run("DUMP k");
      if (reply instanceof Reply.Failure failure) {
        assertThat(failure.text().toStringUtf8())
            .as(what)
            .matches("ERR (Bad data format|the value cannot be restored): .*");
        assertThat(after).as(what).isEqualTo(before);
      } else {
        restored++;
        assertThat(count(((Reply.Bulk) after).value())).as(what).isEqualTo(count(payload));
      }
      before = after;
    }
    assertThat(restored).isBetween(ROUNDS / 50, ROUNDS / 2);
  }
}
