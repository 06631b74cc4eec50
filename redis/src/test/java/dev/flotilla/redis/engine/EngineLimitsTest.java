package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.QUEUED;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EngineLimitsTest {
  private static final String LARGEST = "x".repeat(RedisFixture.MAX_VALUE_BYTES);

  private final RedisFixture redis = ScriptedCommands.fixture();

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  /** The command is refused without effect, and its neighbours in the batch take effect once. */
  private void assertRefused(String line, String limit) {
    List<Reply> replies = redis.pipeline("INCR n", line, "INCR n");
    assertThat(textOf(replies.get(1))).startsWith("ERR").contains(limit);
    assertThat(List.of(replies.get(0), replies.get(2))).containsExactly(integer(1), integer(2));
    assertThat(redis.run("KEYS k*")).isEqualTo(Reply.EMPTY_ARRAY);
  }

  @Test
  void aKeyHasAtMostFourKibibytesWithItsPrefix() {
    String longest = "l".repeat(4096 - "redis/0/".length());
    assertThat(redis.call("SET", longest, "1")).isEqualTo(OK);
    assertThat(textOf(redis.call("SET", longest + "l", "1"))).contains("4096 bytes");
    assertRefused("MSET k 1 " + longest + "l 1", "4096 bytes");
  }

  @Test
  void aStringIsAtMostAsLargeAsAValue() {
    assertThat(textOf(redis.call("SET", "k", LARGEST + "x"))).contains("limits.value-bytes");
    assertRefused("FILL k 1 " + (RedisFixture.MAX_VALUE_BYTES + 1), "limits.value-bytes");
  }

  @Test
  void aScriptIsStoppedWhileItWritesFarTooMuch() {
    redis.limitCommandMemory(16 << 20);
    assertRefused("FILL k 10000 1000000", "16 MiB");
  }

  @Test
  void commandsThatAreTooLargeOnlyTogetherAllSucceed() {
    assertThat(redis.pipeline("FILL a 3 1000000", "FILL b 3 1000000")).containsExactly(OK, OK);
    Reply values = redis.run("MGET a0 a1 a2 b0 b1 b2");
    assertThat(((Reply.Array) values).items())
        .hasSize(6)
        .allMatch(value -> ((Reply.Bulk) value).value().size() == 1_000_000);
  }

  @Test
  void aLimitUndoesTheWholeMulti() {
    Reply reply = redis.pipeline("MULTI", "SET k 1", "FILL k 1 2000000", "EXEC").getLast();
    assertThat(textOf(reply)).contains("limits.value-bytes");
    assertThat(redis.run("DBSIZE")).isEqualTo(integer(0));
  }

  @Test
  void aLimitUndoesAllChangesOfACollectionButNotThoseOfEarlierCommands() {
    String element = "x".repeat(500);
    redis.run("RPUSH list " + String.join(" ", Collections.nCopies(20, element)));
    String changes = "'LSET list 5 b' 'LSET list 5 c' 'LPOP list 9' 'DEL list' 'RPUSH list d'";
    List<Reply> replies =
        redis.pipeline(
            "LSET list 5 a",
            "CALLS " + changes + " 'GET " + "k".repeat(5000) + "'",
            "LSET list 4 e");
    assertThat(textOf(replies.get(1))).contains("4096 bytes");
    assertThat(redis.addBalancer().connect().pipeline("LRANGE list 4 6", "LLEN list"))
        .containsExactly(array(bulk("e"), bulk("a"), bulk(element)), integer(20));
  }

  @Test
  void aMultiQueuesAtMostAThirdOfTheHeap() {
    redis.run("MULTI");
    for (int i = 0; i < 127; i++) {
      assertThat(redis.call("SET", "k", LARGEST)).isEqualTo(QUEUED);
    }
    assertThat(textOf(redis.call("SET", "k", LARGEST))).contains("128 MiB", "-Xmx");
    assertThat(textOf(redis.run("EXEC"))).startsWith("EXECABORT").contains("128 MiB");
  }

  @Test
  void theLimitOfWatchedKeysFollowsTheHeap() {
    String[] watch = new String[524_290];
    Arrays.setAll(watch, i -> i == 0 ? "WATCH" : "k" + i);
    assertThat(textOf(redis.call(watch))).contains("524288 keys", "-Xmx");
  }

  @Test
  void theRepliesOfAMultiHaveALimitTogether() {
    redis.limitCommandMemory(128 << 20);
    redis.call("SET", "large", LARGEST);
    redis.pipeline("MULTI", "SET k 1");
    redis.pipeline(Collections.nCopies(130, "GET large").toArray(String[]::new));
    Reply reply = redis.run("EXEC");
    assertThat(reply.getClass()).isEqualTo(Reply.Failure.class);
    assertThat(textOf(reply)).contains("128 MiB");
    assertThat(redis.run("EXISTS k")).isEqualTo(integer(0));
  }

  @Test
  void theMultiReplyLimitAlsoCoversConnectionLocalCommands() {
    RedisFixture.Client client = redis.connect();
    Reply large = bulk(LARGEST);
    client.local.put("own", () -> CompletableFuture.completedFuture(large));
    client.run("MULTI");
    client.pipeline(Collections.nCopies(130, "OWN").toArray(String[]::new));
    List<? extends Reply> replies = ((Reply.Array) client.run("EXEC")).items();
    assertThat(replies.stream().filter(large::equals).count()).isEqualTo(127);
    assertThat(textOf(replies.getLast())).contains("has run", "128 MiB");
  }

  @Test
  void aListOfKeysCountsAsHeldMemoryWhileItGrows() {
    RedisEngine engine = redis.balancer().engine;
    redis.run("FILL k 2500 0");
    RedisFixture.Client client = redis.connect();
    client.send("KEYS *");
    redis.loop.runUntil(() -> !engine.isIdle() || client.session.pendingCount() == 0);
    assertThat(client.session.pendingCount()).isOne();
    assertThat(((Reply.Array) client.await().getFirst()).items()).hasSize(2500);

    try (MemoryPool.Reservation others = redis.balancer().memory.open(Account.COMMANDS)) {
      others.resize(redis.heapBytes);
      client.send("KEYS *");
      redis.advance(Duration.ofMinutes(1));
      assertThat(textOf(client.await().getFirst())).startsWith("TRYAGAIN").contains("no memory");
    }
  }

  @Test
  void aMultiOfSlowCommandsIsStopped() {
    List<TestLoop> clock = new ArrayList<>();
    CommandTable.Builder table = RedisCommands.builder();
    table
        .define("SLOW", "Takes a second.")
        .runs((context, arguments) -> {
          clock.getFirst().advance(Duration.ofSeconds(1));
          return OK;
        });
    RedisFixture slow = new RedisFixture(table.build());
    clock.add(slow.loop);
    slow.pipeline("MULTI", "SET k 1");
    slow.pipeline(Collections.nCopies(40, "SLOW").toArray(String[]::new));
    long start = slow.now();
    assertThat(textOf(slow.run("EXEC"))).contains("10 seconds");
    assertThat(slow.now() - start)
        .as("with a second each on the loop and as a brief job")
        .isEqualTo(13_000);
    assertThat(slow.run("EXISTS k")).isEqualTo(integer(0));
  }
}
