package dev.flotilla.redis.string;

import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.error;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;

class StringCommandsTest {
  private final RedisFixture redis = new RedisFixture();

  private void check(String line, Reply expected) {
    assertThat(redis.run(line)).as(line).isEqualTo(expected);
  }

  @Test
  void setObeysItsConditions() {
    check("SET a 1 XX", Reply.NULL);
    check("SET a 1 NX GET", Reply.NULL);
    check("SET a 2 NX GET", bulk("1"));
    check("SET a 3 XX GET", bulk("1"));
    check("SET a 4 NX XX", error("ERR syntax error"));
    check("MSETNX b 1 a 5", Reply.ZERO);
    check("MGET a b", array(bulk("3"), Reply.NULL));
  }

  @Test
  void changesKeepTheExpiryAndReplacementsDropIt() {
    check("SET a 1 PXAT 4000000000000", Reply.OK);
    for (String change :
        List.of("INCR a", "APPEND a 0", "SETRANGE a 0 3", "SETBIT a 7 0", "SET a 1 KEEPTTL")) {
      redis.run(change);
      check("PEXPIRETIME a", integer(4_000_000_000_000L));
    }
    check("GETSET a 2", bulk("1"));
    check("TTL a", integer(-1));
    check("GETEX a PXAT 1", bulk("2"));
    check("EXISTS a", Reply.ZERO);
    check("SET a 1 EX 9223372036854775", error("ERR invalid expire time in 'set' command"));
  }

  @Test
  void countersDoNotOverflow() {
    check("INCRBY n 9223372036854775807", integer(Long.MAX_VALUE));
    check("INCR n", error("ERR increment or decrement would overflow"));
    check("DECRBY n -9223372036854775808", error("ERR decrement would overflow"));
    check("INCRBYFLOAT n inf", error("ERR increment would produce NaN or Infinity"));
    check("DECR n", integer(Long.MAX_VALUE - 1));
  }

  @Test
  void aStringDoesNotGrowBeyondTheLimit() {
    Reply tooLarge =
        error(
            "ERR string exceeds maximum allowed size (limits.value-bytes is 1048576); to raise it, run `flotilla limits raise`");
    check("SETRANGE a 9223372036854775807 x", tooLarge);
    check("SETBIT a 4294967295 1", tooLarge);
    check("BITFIELD a SET u8 #500000000 1", tooLarge);
    check("EXISTS a", Reply.ZERO);
  }

  @Test
  void rangesCountFromEitherEnd() {
    check("SETRANGE a 1 bc", integer(3));
    check("GETRANGE a -100 1", bulk("\0b"));
    check("GETRANGE a -1 -2", Reply.EMPTY_BULK);
    check("BITCOUNT a", integer(7));
    check("BITCOUNT a 10 -8 BIT", integer(2));
    check("BITPOS a 1", integer(9));
    check("SET ones \"\\xff\"", Reply.OK);
    check("BITPOS ones 0", integer(8));
    check("BITPOS ones 0 0 -1", integer(-1));
  }

  @Test
  void bitFieldsWrapSaturateOrFail() {
    check(
        "BITFIELD a SET i8 #1 127 INCRBY i8 8 1 GET u8 8",
        array(integer(0), integer(-128), integer(128)));
    check(
        "BITFIELD a OVERFLOW SAT INCRBY i8 8 -1 OVERFLOW FAIL INCRBY u8 8 128",
        array(integer(-128), Reply.NULL));
    check("BITFIELD_RO a SET u8 0 1", error("ERR BITFIELD_RO only supports the GET subcommand"));
  }
}
