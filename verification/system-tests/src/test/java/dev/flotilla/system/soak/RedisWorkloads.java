package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Optional;
import org.awaitility.Awaitility;

/** The Redis workloads that need only one client. */
final class RedisWorkloads {
  private static final int HASHES = 8;
  private static final int EXPIRING_KEYS = 1_000;

  private RedisWorkloads() {}

  /** Strings whose TTL is far longer than the time until they are checked. */
  static SoakWorkload<CheckedRedis> strings(String prefix, int keys) {
    return new AcknowledgedWrites<>(
        prefix,
        keys,
        (redis, key, value) ->
            assertThat(redis.call("SET " + key + " " + value + " EX 3600")).isEqualTo("+OK"),
        (redis, key) -> redis.string("GET " + key));
  }

  /** Strings that must all have expired in the end. */
  static SoakWorkload<CheckedRedis> expiringStrings() {
    return new SoakWorkload<>() {
      private long writes;

      @Override
      public void step(CheckedRedis redis) throws IOException {
        assertThat(redis.call("SET expiring:" + writes++ % EXPIRING_KEYS + " value PX 1000"))
            .isEqualTo("+OK");
      }

      @Override
      public void verify(CheckedRedis redis) {
        Awaitility.await("strings expire").until(() -> redis.call("KEYS expiring:*"), "*0"::equals);
      }
    };
  }

  static SoakWorkload<CheckedRedis> hashes(int fields) {
    return new AcknowledgedWrites<>(
        "field:",
        fields,
        (redis, field, value) ->
            assertThat(redis.call("HSET " + hashOf(field) + " " + field + " " + value))
                .isIn(":0", ":1"),
        (redis, field) -> redis.string("HGET " + hashOf(field) + " " + field));
  }

  private static String hashOf(String field) {
    return "hash:" + Math.floorMod(field.hashCode(), HASHES);
  }

  /** Pairs of keys, often in different groups, that one MULTI sets to the same value. */
  static SoakWorkload<CheckedRedis> transactions(int pairs) {
    return new AcknowledgedWrites<>(
        "pair:", pairs, RedisWorkloads::writePair, RedisWorkloads::readPair);
  }

  private static void writePair(CheckedRedis redis, String pair, String value) throws IOException {
    redis.call("MULTI");
    redis.call("SET left:" + pair + " " + value);
    redis.call("SET right:" + pair + " " + value);
    assertThat(redis.call("EXEC")).isEqualTo("*2 +OK +OK");
  }

  private static Optional<String> readPair(CheckedRedis redis, String pair) throws IOException {
    String reply = redis.call("MGET left:" + pair + " right:" + pair);
    if (reply.equals("*2 $-1 $-1")) {
      return Optional.empty();
    }
    String value = CheckedRedis.lastWord(reply);
    assertThat(reply).isEqualTo("*2" + (" $" + value.length() + " " + value).repeat(2));
    return Optional.of(value);
  }
}
