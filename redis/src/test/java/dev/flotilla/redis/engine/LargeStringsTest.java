package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.bulk;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a large string is fetched from its group only for commands that need its content. */
final class LargeStringsTest {
  private static final String LARGE = "v".repeat(500_000);

  private final RedisFixture redis = new RedisFixture();

  @BeforeEach
  void store() {
    redis.call("SET", "big", LARGE, "EX", "1000");
    redis.groups.answeredBytes = 0;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DEL big",
        "UNLINK big other",
        "EXISTS big",
        "TOUCH big",
        "TYPE big",
        "TTL big",
        "PEXPIRETIME big",
        "EXPIRE big 10",
        "EXPIRE big 0",
        "PERSIST big",
        "STRLEN big",
        "MEMORY USAGE big",
        "SET big 1",
        "SET big 1 XX KEEPTTL",
        "SET big 1 NX",
        "SETEX big 10 1",
        "SETNX big 1",
        "MSETNX big 1",
        "SET a 1;RENAME a big",
        "SET a 1;RENAMENX a big",
        "SADD s 1;SUNIONSTORE big s",
        "WATCH big;MULTI;SET a 1;EXEC",
        "MULTI;SET big 1;DBSIZE;EXEC",
        "SCAN 0 TYPE string",
        "FLUSHDB",
        "EVAL \"return redis.call('del', KEYS[1])\" 1 big",
        "EVAL \"return redis.call('exists', 'big')\" 0"
      })
  void commandsThatDoNotNeedALargeValueDoNotFetchIt(String lines) {
    List<Reply> replies = redis.pipeline(lines.split(";"));

    // Each group answers a flush or a range lock with a bitmap of its slots.
    int bitmapBytes =
        lines.equals("FLUSHDB") || lines.contains("DBSIZE")
            ? MemoryGroups.COUNT * Slots.COUNT / 8
            : 0;
    assertThat(redis.groups.answeredBytes).isLessThan(2_000 + bitmapBytes);
    // A short value is always fetched, so its replies are the reference.
    RedisFixture fetching = new RedisFixture();
    fetching.call("SET", "big", "short", "EX", "1000");
    assertThat(replies).doesNotHaveAnyElementsOfTypes(Reply.Failure.class);
    List<Reply> expected = fetching.pipeline(lines.split(";"));
    if (lines.startsWith("STRLEN") || lines.startsWith("MEMORY")) {
      long more = LARGE.length() - "short".length();
      expected = List.of(Reply.integer(((Reply.Int) expected.getFirst()).value() + more));
    }
    assertThat(replies).isEqualTo(expected);
    Reply value = fetching.run("GET big");
    assertThat(redis.pipeline("GET big", "TTL big"))
        .containsExactly(
            value.equals(Reply.bulk("short")) ? Reply.bulk(LARGE) : value, fetching.run("TTL big"));
  }

  @Test
  void aDeleteOfMoreThanACommandMayReadWorks() {
    IntStream.range(0, 140).forEach(i -> redis.call("SET", "k" + i, LARGE));
    String keys = IntStream.range(0, 140).mapToObj(i -> " k" + i).collect(Collectors.joining());

    assertThat(redis.run("DEL" + keys)).isEqualTo(Reply.integer(140));
  }

  @Test
  void aValueThatWasLeftOutIsFetchedWhenItIsNeeded() {
    String script =
        "redis.call('expire', 'big', 50); redis.call('append', 'big', '!');"
            + " redis.call('rename', 'big', 'new'); return redis.call('get', 'new')";

    assertThat(redis.call("EVAL", script, "1", "big")).isEqualTo(bulk(LARGE + "!"));
    assertThat(redis.run("TTL new")).isEqualTo(Reply.integer(50));
  }

  @Test
  void aValueThatWasLeftOutIsNotRememberedAsEmpty() {
    redis.run("PERSIST big");
    redis.pipeline("MULTI", "SETNX big 1", "INCR n", "EXEC");

    assertThat(redis.run("APPEND big !")).isEqualTo(Reply.integer(LARGE.length() + 1));
  }

  @Test
  void aLazilyFetchedValueIsConsistentWithTheLengthReadEarlier() {
    Client writer = redis.addBalancer().connect();
    redis.balancer().scripts =
        run -> {
          redis.balancer().scripts = redis.loop;
          writer.call("SET", "big", LARGE + "!");
          redis.loop.execute(run);
        };
    String script = "return {redis.call('strlen', 'big'), #redis.call('get', 'big')}";

    Reply length = Reply.integer(LARGE.length() + 1);
    assertThat(redis.call("EVAL", script, "1", "big")).isEqualTo(Reply.array(length, length));
  }
}
