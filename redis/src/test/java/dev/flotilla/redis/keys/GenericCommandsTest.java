package dev.flotilla.redis.keys;

import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.error;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GenericCommandsTest {
  private final RedisFixture redis = new RedisFixture();

  private void check(String line, Reply expected) {
    assertThat(redis.run(line)).as(line).isEqualTo(expected);
  }

  @Test
  void aKeyEndsAtItsExpiry() {
    redis.run("SET a 1");
    check("EXPIRE a 100", Reply.ONE);
    redis.advance(Duration.ofMillis(60_200));
    check("TTL a", integer(40));
    redis.advance(Duration.ofSeconds(40));
    check("TTL a", integer(-2));
  }

  @Test
  void expireConditionsTreatNoExpiryAsInfinite() {
    redis.run("SET a 1");
    check("EXPIRE a 100 GT", Reply.ZERO);
    check("EXPIRE a 100 XX", Reply.ZERO);
    check("PEXPIREAT a 4000000000500 LT", Reply.ONE);
    check("EXPIRETIME a", integer(4_000_000_001L));
    check("EXPIRE a 100 NX", Reply.ZERO);
    check("PERSIST a", Reply.ONE);
    check("PERSIST a", Reply.ZERO);
  }

  @Test
  void pexpireatAcceptsZeroAndTheMaximumTimestamp() {
    redis.run("MSET a 1 b 1");
    check("PEXPIREAT a 0", Reply.ONE);
    check("EXISTS a", Reply.ZERO);
    check("PEXPIREAT b 9223372036854775807", Reply.ONE);
    check("PEXPIRETIME b", integer(1L << 62)); // the latest that a group stores
    check("PEXPIRE b 9223372036854775807", error("ERR invalid expire time in 'pexpire' command"));
  }

  @Test
  void aLargeCollectionIsRenamedCopiedAndMovedWithItsPartsAndExpiry() {
    List<String> words = new ArrayList<>(List.of("HSET", "a"));
    for (int i = 0; i < 500; i++) {
      words.addAll(List.of("field " + i, "value " + i));
    }
    redis.call(words.toArray(String[]::new));
    long parts = redis.storedParts();
    assertThat(parts).isGreaterThan(2);
    redis.run("PEXPIREAT a 4000000000000");
    redis.run("SET b old");

    check("RENAMENX a b", Reply.ZERO);
    check("RENAME a b", Reply.OK);
    check("COPY b c", Reply.ONE);
    check("HSET b \"field 7\" changed", Reply.ZERO);
    check("MOVE c 3", Reply.ONE);
    check("EXISTS a b c", Reply.ONE);
    check("DEL b", Reply.ONE);

    redis.run("SELECT 3");
    check("HLEN c", integer(500));
    check("HGET c \"field 7\"", bulk("value 7"));
    check("PEXPIRETIME c", integer(4_000_000_000_000L));
    assertThat((long) redis.storedParts()).isEqualTo(parts);
  }

  @Test
  void memoryUsageCountsTheNameAndAllPages() {
    check("MEMORY USAGE a", redis.run("GET a"));
    redis.run("SET name 12345");
    check("MEMORY USAGE name", integer(9));
    check("MEMORY USAGE name SAMPLES 0", integer(9));
    check("EVAL \"return redis.call('MEMORY', 'USAGE', KEYS[1])\" 1 name", integer(9));
    check("MEMORY USAGE name SAMPLES -1", error("ERR syntax error"));
    check("MEMORY USAGE name SAMPLES", error("ERR syntax error"));
    for (int i = 0; i < 40; i++) {
      String element = i + "x".repeat(1_000);
      redis.call("RPUSH", "list", element);
      redis.call("ZADD", "zset", "1", element);
    }
    assertThat(usage("list")).isBetween(40_000L, 42_000L);
    assertThat(usage("zset")).as("each of two trees has the members").isBetween(80_000L, 84_000L);
  }

  private long usage(String key) {
    return ((Reply.Int) redis.call("MEMORY", "USAGE", key)).value();
  }

  @Test
  void aKeyIsNotLostByGivingItItsOwnName() {
    check("RENAME a a", error("ERR no such key"));
    redis.run("SET a 1");
    check("RENAME a a", Reply.OK);
    check("RENAMENX a a", Reply.ZERO);
    check("MOVE a 0", error("ERR source and destination objects are the same"));
    check("COPY a a DB 16", error("ERR DB index is out of range"));
    check("GET a", bulk("1"));
  }

  @Test
  void objectFreqFailsWithAHintToFlotillaTop() {
    redis.run("SET a 1");

    assertThat(((Reply.Failure) redis.run("OBJECT FREQ a")).text().toStringUtf8())
        .startsWith("ERR An LFU maxmemory policy is not selected, access frequency not tracked.")
        .contains("flotilla top");
  }
}
