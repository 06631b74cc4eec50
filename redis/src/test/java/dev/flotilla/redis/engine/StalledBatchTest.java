package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

  /** Makes the key {@code a} unavailable, and returns what ends that. */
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
  void itsConnectionAndItsKeyKeepTheirOrder(boolean byLock) {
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
}
