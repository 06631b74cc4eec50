package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.QUEUED;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that pops and transactions wait to learn their outcome during an outage. After a TIMEOUT
 * error, a queue worker would exit, and a job that it may have popped would be lost.
 */
class UnknownOutcomeTest {
  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final Client client = redis.connect();
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  private void loseAnswersFor(int seconds) {
    groups.set(1, Trouble.ANSWERS_LOST);
    redis.loop.after(TimeUnit.SECONDS.toNanos(seconds), () -> groups.set(1, Trouble.NONE));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMultiLearnsItsOutcomeAfterAnOutageAndTakesEffectOnce(boolean inTwoGroups) {
    client.pipeline("MULTI", "INCR " + a, inTwoGroups ? "INCR " + b : "EXISTS " + a);
    loseAnswersFor(20);
    assertThat(client.run("EXEC")).isEqualTo(Reply.array(integer(1), integer(1)));
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("1"));
  }

  @Test
  void aPopWhoseReplyWasLostStillReturnsItsElement() {
    redis.run("RPUSH " + a + " one two");
    loseAnswersFor(20);
    assertThat(ReplyText.of(client.run("BLPOP " + a + " 0"))).isEqualTo("[" + a + ", one]");
    assertThat(redis.run("LLEN " + a)).isEqualTo(integer(1));
  }

  /**
   * After a TIMEOUT the client would continue, and the commit, which is still being retried, could
   * overwrite the client's next write.
   */
  @Test
  void aWriteBatchedWithAnInDoubtMultiWaitsForTheOutcome() {
    Client sameBatch = redis.connect();
    client.pipeline("MULTI", "INCR " + a);
    loseAnswersFor(20);
    client.send("EXEC");
    sameBatch.send("INCR " + a);
    assertThat(sameBatch.await()).containsExactly(integer(2));
  }

  @Test
  void aPipelineWithAnInDoubtMultiWaitsAndAppliesEachCommandOnce() {
    loseAnswersFor(20);
    assertThat(client.pipeline("INCR " + a, "MULTI", "INCR " + a, "EXEC", "INCR " + a))
        .containsExactly(integer(1), OK, QUEUED, Reply.array(integer(2)), integer(3));
  }

  @Test
  void anInDoubtMultiBlocksItsOwnConnectionButNotOthers() {
    client.pipeline("MULTI", "INCR " + a);
    loseAnswersFor(20);
    long start = redis.now();
    client.send("EXEC");
    redis.advance(Duration.ofMillis(1));

    assertThat(redis.run("GETEX " + a)).isEqualTo(bulk("1"));
    assertThat(redis.now() - start).isLessThan(4_000);
    client.send("INCR " + b);
    redis.advance(Duration.ofSeconds(1));
    assertThat(redis.run("GET " + b)).isEqualTo(NULL);
    assertThat(client.await()).containsExactly(Reply.array(integer(1)), integer(1));
  }

  @Test
  void anInDoubtMultiTimesOutAfterAMinute() {
    client.pipeline("MULTI", "INCR " + a);
    loseAnswersFor(600);
    client.send("EXEC");
    redis.advance(Duration.ofSeconds(55));
    assertThat(client.take()).isEmpty();
    assertThat(textOf(client.await().getFirst())).startsWith("TIMEOUT");
  }
}
