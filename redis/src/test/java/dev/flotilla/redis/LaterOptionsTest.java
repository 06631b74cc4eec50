package dev.flotilla.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What Redis has gained or corrected since 7.0 works as in 8.8, or says that it is missing. */
final class LaterOptionsTest {
  private final RedisFixture redis = new RedisFixture();

  @ParameterizedTest
  @CsvSource({
    "DIFF d p q r, 020400",
    "DIFF d p p, 0000",
    "DIFF1 d p q r, 18197a",
    "DIFF1 d absent q, 61",
    "ANDOR d p q r, 616000",
    "ONE d p q r, 1a1d7a",
    "ONE d p p p q, 0000",
    "ONE d p absent, 6364"
  })
  void bitsAreCombined(String operation, String hex) {
    redis.run("MSET p cd q a r xyz");
    assertThat(redis.run("BITOP " + operation)).isEqualTo(Reply.integer(hex.length() / 2));
    assertThat(HexFormat.of().formatHex(((Reply.Bulk) redis.run("GET d")).value().toByteArray()))
        .isEqualTo(hex);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ZUNION 3 a b c WEIGHTS 2 3 -0.5 AGGREGATE COUNT WITHSCORES | [y, 1.5, z, 2, x, 4.5]
          ZINTER 2 a a AGGREGATE COUNT WITHSCORES | [x, 2, y, 2, z, 2]
          ZUNION 1 a WEIGHTS 0 AGGREGATE COUNT WITHSCORES | [x, 0, y, 0, z, 0]
          BITOP ANDOR d p | -ERR BITOP ANDOR must be called with at least two source keys.
          BITCOUNT absent 0 | -ERR syntax error
          BITCOUNT absent -1 -2 WORD | -ERR syntax error
          BITCOUNT a x y | -ERR value is not an integer or out of range
          BITPOS absent 1 0 y | -ERR value is not an integer or out of range
          LPOS l x RANK -9223372036854775808 | -ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807
          """)
  void theReplyIsRediss(String command, String reply) {
    redis.pipeline("ZADD a 5 x 6 y inf z", "ZADD b 7 x", "SADD c x y");
    assertThat(ReplyText.of(redis.run(command))).isEqualTo(reply);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "xnack s g FAIL IDS 1 1-0",
        "SCRIPT debug YES",
        "XADD s NOMKSTREAM idmp producer 1 * f v",
        "XADD s IDMPAUTO producer * f v",
        "XREADGROUP GROUP g c CLAIM 10 STREAMS s >",
        "EVAL \"return redis.call('increx', 'k')\" 0"
      })
  void whatIsMissingSaysSo(String command) {
    assertThat(ReplyText.of(redis.run(command))).startsWith("-ERR").contains("not supported");
  }

  @ParameterizedTest
  @ValueSource(strings = {"KEYS", "SCAN 0 MATCH", "SSCAN set 0 MATCH", "PUBSUB CHANNELS"})
  void aPatternHasALimit(String command) {
    redis.run("SADD set a");
    assertThat(ReplyText.of(redis.call((command + " " + "?".repeat(70_000)).split(" "))))
        .isEqualTo("-ERR a pattern may have at most 65536 bytes");
  }
}
