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
import dev.flotilla.redis.session.PendingCommand;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * go-redis and Redisson retry the commands that follow a TRYAGAIN, so none of those commands may
 * have taken effect.
 */
class RefusedPipelineTest {
  private static final Reply TOO_FAST = Reply.error("TRYAGAIN too fast");

  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final Client client = redis.connect();
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  private void heal() {
    groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(10));
  }

  /** Rejects the named command the given number of times. */
  private void limitRate(String name, int times) {
    int[] left = {times};
    client.admission =
        command ->
            command.getFirst().toStringUtf8().equals(name) && left[0]-- > 0 ? TOO_FAST : null;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INCR %s",
        "GET %s",
        "SET %s 1",
        "DBSIZE",
        "EVAL \"return redis.call('KEYS', '*')\" 0"
      })
  void afterAnOutageNoLaterCommandOfThePipelineTakesEffect(String first) {
    groups.set(1, Trouble.DOWN);
    client.send(first.formatted(a));
    redis.advance(Duration.ofSeconds(1));
    client.send(
        "INCR " + b,
        "PUBLISH c m",
        "MULTI",
        "INCR " + b,
        "EXEC",
        "FLUSHDB",
        "LPUSH " + b + " x",
        "BLPOP " + b + " 0");

    List<Reply> replies = client.await();

    assertThat(replies)
        .hasSize(9)
        .filteredOn(reply -> !reply.equals(OK) && !reply.equals(QUEUED))
        .hasSizeGreaterThanOrEqualTo(7)
        .allSatisfy(reply -> assertThat(textOf(reply)).matches("(TRYAGAIN|LOADING|EXECABORT).*"));
    heal();
    assertThat(client.run("INCR " + b)).as("the next pipeline").isEqualTo(integer(1));
  }

  @Test
  void aRateLimitRefusesTheRestOfThePipelineButNotWhatCameBefore() {
    limitRate("DECR", 1);

    List<Reply> replies =
        client.pipeline("INCR " + a, "DECR " + a, "INCR " + a, "SELECT 0", "SET " + b + " 1");

    assertThat(replies.getFirst()).isEqualTo(integer(1));
    assertThat(replies.get(3)).isEqualTo(OK);
    assertThat(List.of(replies.get(1), replies.get(2), replies.get(4)))
        .allSatisfy(reply -> assertThat(textOf(reply)).startsWith("TRYAGAIN"));
    assertThat(client.pipeline("GET " + a, "GET " + b)).containsExactly(bulk("1"), NULL);
  }

  @Test
  void aCommandThatTheConnectionHasDroppedRefusesTheRestToo() {
    client.session.submit(
        new PendingCommand(null, List.of())
            .markDropped(Reply.error("TRYAGAIN too many operations are in flight"), false));
    assertThat(textOf(client.run("INCR " + a))).startsWith("TRYAGAIN");
    assertThat(client.run("INCR " + a)).isEqualTo(integer(1));
  }

  /** Client libraries treat an error reply to PING as a broken connection. */
  @Test
  void aCommandThatNeedsNoClusterIsStillAnswered() {
    groups.set(1, Trouble.DOWN);
    client.send("INCR " + a, "COMMAND COUNT");
    redis.advance(Duration.ofMillis(1));
    client.send("COMMAND COUNT", "INCR " + b, "COMMAND COUNT");
    assertThat(client.await())
        .extracting(Reply.Failure.class::isInstance)
        .containsExactly(true, false, false, true, false);
  }

  @Test
  void aScriptsOwnErrorRefusesNothing() {
    assertThat(
            client
                .pipeline(
                    "EVAL \"return redis.error_reply('TRYAGAIN mine')\" 0", "DBSIZE", "INCR " + a)
                .getLast())
        .isEqualTo(integer(1));
  }

  /** A Celery or RQ worker exits if its pop returns an error. */
  @Test
  void aBlockingCommandWaitsForItsRate() {
    redis.run("RPUSH q job");
    limitRate("BLPOP", 500);
    assertThat(ReplyText.of(client.run("BLPOP q 0"))).isEqualTo("[q, job]");
  }

  @Test
  void aMultiWaitsForItsRateButNotForLong() {
    limitRate("INCR", 20);
    assertThat(client.pipeline("MULTI", "INCR " + a, "EXEC").getLast())
        .isEqualTo(Reply.array(integer(1)));

    limitRate("INCR", Integer.MAX_VALUE);
    long start = redis.now();
    List<Reply> replies = client.pipeline("MULTI", "INCR " + a, "INCR " + a, "EXEC");
    assertThat(replies.get(1)).isEqualTo(TOO_FAST);
    assertThat(textOf(replies.getLast())).startsWith("EXECABORT");
    assertThat(redis.now() - start)
        .as("Redisson sends it again after three seconds")
        .isLessThan(2_500);
  }

  @Test
  void aMultiOfManyCommandsWaitsLongerForItsRate() {
    client.run("MULTI");
    client.pipeline(Collections.nCopies(10_000, "GET " + a).toArray(String[]::new));
    limitRate("INCR", 500);
    assertThat(client.run("INCR " + a)).isEqualTo(Reply.QUEUED);
  }

  /**
   * A Celery worker exits on TRYAGAIN. LOADING makes clients retry, which is safe for the whole
   * MULTI.
   */
  @Test
  void aMultiThatIsAloneGetsLoadingWhileItsGroupIsDown() {
    client.run("INCR " + b);
    groups.set(1, Trouble.DOWN);
    assertThat(textOf(client.pipeline("MULTI", "INCR " + a, "EXEC").getLast()))
        .startsWith("LOADING");

    client.send("INCR " + b, "WATCH " + b, "MULTI", "INCR " + a, "EXEC");
    assertThat(textOf(client.await().getLast())).as("behind a write").startsWith("TRYAGAIN");
  }
}
