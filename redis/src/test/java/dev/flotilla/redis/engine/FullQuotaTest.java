package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under a full quota, each command, MULTI or script is judged alone. */
final class FullQuotaTest {
  private static final String PREFIX = "redis/0/";
  private static final Reply OOM =
      Reply.error("OOM command not allowed when the quota on 'redis/0/' is full");
  private static final String CONTENT =
      ";KEYS *;LRANGE list 0 -1;LLEN long;HGETALL hash;GET text;STRLEN large;XLEN stream";

  private final RedisFixture redis = filled();

  FullQuotaTest() {
    redis.groups.setQuota(PREFIX, 60_000);
  }

  private static RedisFixture filled() {
    RedisFixture redis = new RedisFixture();
    redis.pipeline(
        "RPUSH list a b c",
        "RPUSH long " + ("e".repeat(100) + " ").repeat(300),
        "HSET hash a 1 b 2",
        "ZADD zset 1 a 2 b",
        "XADD stream 1 a 1",
        "XADD stream 2 a 1",
        "XGROUP CREATE stream workers 0",
        "SET large " + "v".repeat(40_000),
        "SET text 11 EX 100");
    return redis;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LPOP list;RPOP long 100;HDEL hash a;DEL text",
        "BLMOVE long active LEFT RIGHT 1",
        "LSET long 150 short",
        "SET text 22;INCR text;HSET hash a 9;ZADD zset 5 a",
        "MSET large 1 text 1234",
        "EXPIRE long 10;PERSIST text",
        "RENAME hash a-longer-name",
        "XREADGROUP GROUP workers ann STREAMS stream >;XCLAIM stream workers bob 0 1;XACK stream workers 1",
        "MULTI;LPOP list;HSET job result done;EXEC",
        "EVAL \"redis.call('incr', 'id') redis.call('lpop', 'list')\" 0",
        "PUBLISH news 1;EVAL 'return 1' 0",
        "SELECT 1;RPUSH list d;SELECT 0"
      })
  void theseWorkAsIfThereWereRoom(String lines) {
    String[] commands = (lines + CONTENT).split(";");

    assertThat(redis.pipeline(commands))
        .doesNotHaveAnyElementsOfTypes(Reply.Failure.class)
        .isEqualTo(filled().pipeline(commands));
    assertThat(redis.balancer().refusedForQuota).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET new 1",
        "SET text 123",
        "MSET text 1 new 1",
        "APPEND large v",
        "RPUSH list d",
        "RPUSH long d",
        "COPY list other",
        "XADD stream MAXLEN 2 3 a longer",
        "MULTI;EXPIRE list 5;HDEL hash absent;DEL absent;RPUSH list d;EXEC",
        "MULTI;SELECT 1;SET other 1;SELECT 0;SET new 1;EXEC",
        "EVAL \"redis.pcall('set', 'new', 1) return 1\" 0"
      })
  void theseAreRefusedWithoutAnyEffect(String lines) {
    assertThat(redis.pipeline(lines.split(";")).getLast()).isEqualTo(OOM);

    String[] reads = ("TTL list" + CONTENT + ";SELECT 1;KEYS *").split(";");
    assertThat(redis.pipeline(reads)).isEqualTo(filled().pipeline(reads));
  }

  @Test
  void aQueueDrainsInWholeBatchesWhileItsProducerIsRefused() {
    String[] commands = new String[100];
    Arrays.setAll(commands, i -> i % 2 == 0 ? "LPOP long" : "RPUSH long " + "n".repeat(10));
    int batches = redis.balancer().batches;

    assertThat(redis.pipeline(commands)).filteredOn(OOM::equals).hasSize(50);

    assertThat(redis.balancer().batches - batches).isLessThan(10);
    assertThat(redis.balancer().refusedForQuota).isEqualTo(50);
    assertThat(redis.run("LLEN long")).isEqualTo(Reply.integer(250));
  }

  @Test
  void aSecondAfterItHasRoomTheLanesKnow() {
    assertThat(redis.run("RPUSH list d")).isEqualTo(OOM);
    redis.groups.setQuota(PREFIX, 0);
    redis.advance(Duration.ofSeconds(1));

    assertThat(redis.run("RPUSH list d")).isEqualTo(Reply.integer(4));
  }

  @Test
  void aQuotaCountsWhatMemoryUsageDoes() {
    redis.run("LTRIM long 20 -1");
    long bytes =
        Stream.of("list", "long", "hash", "zset", "stream", "large", "text")
            .map(key -> (Reply.Int) redis.run("MEMORY USAGE " + key))
            .mapToLong(usage -> PREFIX.length() + usage.value())
            .sum();

    assertThat(redis.groups.quotaBytes()).isEqualTo(bytes);
  }
}
