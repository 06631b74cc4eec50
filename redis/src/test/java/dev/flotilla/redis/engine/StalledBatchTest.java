package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A command that waits for long delays only the commands that depend on it. */
class StalledBatchTest {
  private static final Duration SOON = Duration.ofMillis(500);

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

  /** Makes the key {@code a} unavailable, and returns an action that makes it available again. */
  private Runnable obstruct(boolean byLock) {
    if (byLock) {
      return groups.lock(1, a);
    }
    groups.set(1, Trouble.DOWN);
    return () -> groups.set(1, Trouble.NONE);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void aKeyOfAnotherGroupIsServedMeanwhile(boolean byLock, boolean inSameBatch) {
    Runnable end = obstruct(byLock);
    Client stalled = sent("INCR " + a, "INCR " + b);
    if (!inSameBatch) {
      redis.advance(Duration.ofMillis(1));
    }
    Client other = sent("INCR " + b);
    redis.advance(SOON);
    assertThat(other.take()).containsExactly(integer(1));
    end.run();
    assertThat(stalled.await()).containsExactly(integer(1), integer(2));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStalledBatchPreservesPerConnectionAndPerKeyOrder(boolean byLock) {
    Runnable end = obstruct(byLock);
    Client stalled = sent("INCR " + a);
    redis.advance(SOON);
    stalled.send("INCR " + b);
    Client sameKey = sent("INCR " + a, "INCR " + b);
    Client other = sent("INCR " + b);
    assertThat(other.take()).containsExactly(integer(1));
    end.run();
    assertThat(stalled.await()).containsExactly(integer(1), integer(2));
    assertThat(sameKey.await()).containsExactly(integer(2), integer(3));
    assertThat(redis.balancer().conflicts).isZero();
  }

  @Test
  void aLongScriptDoesNotDelayAKeyThatOnlySharesItsLane() {
    List<Runnable> running = new ArrayList<>();
    redis.balancer().scripts = running::add;
    Client script = sent("EVAL \"return redis.call('INCR', KEYS[1])\" 1 " + a);
    redis.advance(Duration.ZERO);
    Client both = sent("INCR " + a, "INCR " + b);
    Client other = sent("INCR " + b);
    redis.advance(SOON);
    assertThat(other.take()).containsExactly(integer(1));
    redis.balancer().scripts = redis.loop;
    running.forEach(redis.loop::execute);
    assertThat(script.await()).containsExactly(integer(1));
    assertThat(both.await()).containsExactly(integer(2), integer(2));
  }

  private Client slowScript(String key) {
    redis.balancer().scripts = task -> redis.loop.after(SOON.toNanos(), task);
    return sent("EVAL \"return redis.call('DEL', KEYS[1])\" 1 " + key);
  }

  @Test
  void alternatingSlowScriptsDoNotStarveACommandOnBothTheirKeys() {
    sent("SCRIPT LOAD \"return redis.call('DEL', KEYS[1])\"").await();
    slowScript(a);
    redis.advance(SOON.dividedBy(2));
    Client both = sent("MSET " + a + " 1 " + b + " 1");
    for (int i = 0; i < 20; i++) {
      slowScript(i % 2 == 0 ? b : a);
      redis.advance(SOON.dividedBy(2));
    }
    assertThat(both.take()).containsExactly(Reply.OK);
    redis.advance(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBlockedClientKeepsItsPlaceBehindASlowScriptUnlessItLeaves(boolean leaves) {
    Client first = sent("BLPOP " + a + " " + b + " 0");
    Client second = sent("BLPOP " + b + " 0");
    redis.advance(SOON);
    slowScript(a);
    redis.advance(SOON.dividedBy(2));
    sent("RPUSH " + b + " job");
    redis.advance(Duration.ofMillis(10));
    if (leaves) {
      first.session.close();
    }
    assertThat((leaves ? second : first).await())
        .containsExactly(Reply.array(Reply.bulk(b), Reply.bulk("job")));
    redis.advance(Duration.ofSeconds(10));
  }

  @Test
  void commandsStalledByAnElectionDoNotConflictWithEachOther() {
    Runnable end = obstruct(false);
    List<Client> clients =
        IntStream.range(0, 50)
            .mapToObj(i -> sent("INCR " + groups.keyIn(1, i + "-"), "INCR " + b))
            .toList();
    redis.advance(SOON);
    end.run();
    clients.forEach(Client::await);
    assertThat(redis.run("GET " + b)).isEqualTo(Reply.bulk("50"));
    assertThat(redis.balancer().conflicts).isZero();
  }
}
