package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Single plain SETs and increments, which bypass the lanes. */
class DirectSetsTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  private Client sent(String... lines) {
    Client client = redis.connect();
    client.send(lines);
    return client;
  }

  @Test
  void aSetUsesNoLaneAndLaterCommandsWaitForIt() {
    Runnable unlock = groups.lock(1, a);
    Client client = sent("SET " + a + " 1");
    client.send("SET " + b + " 1");
    redis.advance(Duration.ofMillis(500));
    assertThat(redis.balancer().engine.isIdle()).isTrue();
    assertThat(redis.run("GET " + b)).isEqualTo(NULL);
    unlock.run();
    assertThat(client.await()).containsExactly(OK, OK);
  }

  @Test
  void aSetOutlastsTheLockOfABalancerThatDied() {
    Runnable unlock = groups.lock(1, a);
    Client client = sent("SET " + a + " 1");
    redis.advance(Duration.ofSeconds(8));
    unlock.run();
    assertThat(client.await()).containsExactly(OK);
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("1"));
  }

  @Test
  void setsDoNotStarveASlowScriptOnTheirKey() {
    redis.balancer().scripts = task -> redis.loop.after(Duration.ofMillis(5).toNanos(), task);
    Client script = sent("EVAL \"return redis.call('INCR', KEYS[1])\" 1 " + a);
    for (int i = 0; i < 50; i++) {
      redis.advance(Duration.ofMillis(1));
      sent("SET " + a + " 7");
    }
    assertThat(script.take()).containsExactly(integer(1));
    assertThat(redis.balancer().conflicts).isZero();
  }

  /**
   * Runs a command once its key is no longer hot, and the group is known to have no reservation.
   */
  private Reply runAlone(String line) {
    redis.advance(Duration.ofMillis(60));
    redis.run("GET " + a);
    groups.commands.clear();
    groups.recording = true;
    return redis.run(line);
  }

  private boolean hasSentAnAdd() {
    return groups.commands.stream().anyMatch(command -> command.getAdd().getStrict());
  }

  @ParameterizedTest
  @CsvSource({"INCR %s, 11", "DECR %s, 9", "INCRBY %s -25, -15", "DECRBY %s -25, 35"})
  void anIncrementIsOneAddThatKeepsTheTtl(String command, long sum) {
    redis.run("SET " + a + " 10 EX 100");

    assertThat(runAlone(command.formatted(a))).isEqualTo(integer(sum));

    assertThat(groups.commands).hasSize(1);
    assertThat(hasSentAnAdd()).isTrue();
    assertThat(redis.run("GET " + a)).isEqualTo(bulk(String.valueOf(sum)));
    assertThat(redis.run("TTL " + a)).isEqualTo(integer(100));
  }

  @ParameterizedTest
  @CsvSource({
    "SET %s 007, INCR %s, ERR value is not an integer or out of range",
    "SET %s -0, INCR %s, ERR value is not an integer or out of range",
    "SETRANGE %s 50000 1, INCR %s, ERR value is not an integer or out of range",
    "SET %s 1, INCRBY %s 01, ERR value is not an integer or out of range",
    "SET %s 9223372036854775807, INCR %s, ERR increment or decrement would overflow",
    "SET %s 1, DECRBY %s -9223372036854775808, ERR decrement would overflow",
    "SADD %s 1, INCR %s, WRONGTYPE Operation against a key holding the wrong kind of value"
  })
  void aRefusedIncrementHasRedissError(String setUp, String command, String error) {
    redis.run(setUp.formatted(a));
    assertThat(runAlone(command.formatted(a))).isEqualTo(Reply.error(error));
  }

  @Test
  void aFullQuotaRefusesOnlyACounterThatGetsLonger() {
    redis.run("SET " + a + " 8");
    groups.setQuota("redis/0/", 60_000);
    Reply refusal = redis.pipeline("MULTI", "INCRBY " + a + " 2", "EXEC").getLast();

    assertThat(runAlone("INCR " + a)).isEqualTo(integer(9));
    assertThat(runAlone("INCR " + a)).isEqualTo(refusal).isInstanceOf(Reply.Failure.class);
    assertThat(hasSentAnAdd()).isTrue();
  }

  @Test
  void anIncrementFailsAWatchOfItsAbsentKey() {
    Client watcher = redis.connect();
    watcher.run("WATCH " + a);
    runAlone("INCR " + a);
    assertThat(hasSentAnAdd()).isTrue();
    redis.run("DEL " + a);

    assertThat(watcher.pipeline("MULTI", "SET " + b + " 1", "EXEC").getLast())
        .isEqualTo(Reply.NULL_ARRAY);
  }

  @Test
  void anIncrementIsAnnouncedIfStringEventsAreOn() {
    var changed = redis.balancer().engine.notifications().change(EventFlags.parse("E$"));
    redis.loop.runUntil(changed::isDone);
    Client subscriber = redis.connect();
    subscriber.run("SUBSCRIBE __keyevent@0__:incrby");
    runAlone("INCR " + a);
    redis.advance(Duration.ofSeconds(1));

    assertThat(subscriber.take()).hasSize(1);
  }

  @Test
  void aHotCounterTakesALane() {
    runAlone("INCR " + a);
    groups.commands.clear();

    assertThat(redis.run("INCR " + a)).isEqualTo(integer(2));
    assertThat(hasSentAnAdd()).isFalse();
  }

  @Test
  void belowLevel9AnIncrementTakesALane() {
    redis.level = Levels.MINIMUM;
    Client client = redis.addBalancer().connect();
    client.run("GET " + a);
    groups.recording = true;

    assertThat(client.run("INCR " + a)).isEqualTo(integer(1));
    assertThat(hasSentAnAdd()).isFalse();
  }

  @Test
  void theSetsOfAHotKeyBecomeFewWrites() {
    groups.recording = true;
    List<Client> clients = Stream.generate(() -> sent("SET " + a + " 1")).limit(50).toList();
    clients.forEach(client -> assertThat(client.await()).containsExactly(OK));
    assertThat(groups.commands)
        .hasSizeLessThanOrEqualTo(2)
        .noneMatch(command -> command.hasBatch());
  }
}
