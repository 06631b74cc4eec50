package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.NULL_ARRAY;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.QUEUED;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.PendingCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MultiAndWatchTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final Client client = redis.connect();

  private Reply incrementInMulti() {
    return client.pipeline("MULTI", "INCR n", "EXEC").getLast();
  }

  @Test
  void execRunsTheQueueAndAnErrorStopsNoOtherCommand() {
    assertThat(client.pipeline("MULTI", "SET a x", "INCR a", "APPEND a y"))
        .containsExactly(OK, QUEUED, QUEUED, QUEUED);
    assertThat(redis.run("GET a")).isEqualTo(NULL);
    assertThat(client.run("EXEC"))
        .isEqualTo(array(OK, Reply.error(Errors.NOT_AN_INTEGER), integer(2)));
    assertThat(client.pipeline("MULTI", "EXEC")).containsExactly(OK, Reply.EMPTY_ARRAY);
  }

  @Test
  void misplacedTransactionCommandsGetRedisErrorsWithoutAbortingTheMulti() {
    assertThat(client.pipeline("EXEC", "DISCARD", "MULTI", "MULTI", "WATCH a", "INCR n", "EXEC"))
        .containsExactly(
            Reply.error("ERR EXEC without MULTI"),
            Reply.error("ERR DISCARD without MULTI"),
            OK,
            Reply.error("ERR MULTI calls can not be nested"),
            Reply.error("ERR WATCH inside MULTI is not allowed"),
            QUEUED,
            array(integer(1)));
  }

  @Test
  void aCommandThatCannotBeQueuedAbortsTheMulti() {
    client.admission = command -> command.size() == 5 ? Reply.error("ERR refused") : null;
    for (String bad : List.of("NOPE", "GET", "MSET a 1 b 2")) {
      assertThat(client.pipeline("MULTI", "INCR n", bad, "INCR n", "EXEC").getLast())
          .isEqualTo(Reply.error("EXECABORT Transaction discarded because of previous errors."));
    }
    client.send("MULTI", "INCR n");
    client.session.submit(
        new PendingCommand(null, List.of()).markDropped(Reply.error("ERR dropped"), false));
    List<Reply> replies = client.pipeline("EXEC");
    assertThat(textOf(replies.get(2))).isEqualTo("ERR dropped");
    assertThat(textOf(replies.get(3))).startsWith("EXECABORT");
    assertThat(textOf(client.pipeline("MULTI", "INCR n", "EXEC now").getLast()))
        .startsWith("EXECABORT Transaction discarded because of: wrong number");
    assertThat(client.pipeline("MULTI", "INCR n", "DISCARD", "GET n").getLast()).isEqualTo(NULL);
  }

  @Test
  void everyChangeOfAWatchedKeyFailsTheExec() {
    for (String change : List.of("SET w 1", "EXPIRE w 100", "DEL w", "FLUSHALL", "RENAME w v")) {
      redis.run("SET w 1");
      client.run("WATCH other w");
      redis.run(change);
      assertThat(incrementInMulti()).as(change).isEqualTo(NULL_ARRAY);
    }
    assertThat(incrementInMulti()).isEqualTo(array(integer(1)));
  }

  @Test
  void aWatchedKeyThatAppearsOrExpiresFailsTheExec() {
    client.run("WATCH w");
    redis.run("SET w 1 PX 100");
    assertThat(incrementInMulti()).isEqualTo(NULL_ARRAY);
    client.run("WATCH w");
    redis.advance(Duration.ofMillis(101));
    assertThat(incrementInMulti()).isEqualTo(NULL_ARRAY);
  }

  @Test
  void aWatchInAPipelineSeesEarlierWritesAndIsBrokenByLaterOnes() {
    assertThat(client.pipeline("SET w 1", "WATCH w", "MULTI", "INCR w", "EXEC").getLast())
        .isEqualTo(array(integer(2)));
    assertThat(client.pipeline("WATCH w", "SET w 1", "MULTI", "INCR w", "EXEC").getLast())
        .isEqualTo(NULL_ARRAY);
  }

  @Test
  void aChangeBetweenTheReadAndTheCommitOfAnExecFailsIt() {
    List<Runnable> held = new ArrayList<>();
    redis.balancer().scripts = held::add;
    client.run("WATCH w");
    client.send("MULTI", "CALLS 'SET a 1'", "EXEC");
    redis.loop.runUntil(() -> !held.isEmpty());
    redis.balancer().scripts = redis.loop;
    redis.addBalancer().connect().run("SET w 1");
    held.getFirst().run();
    assertThat(client.await().getLast()).isEqualTo(NULL_ARRAY);
    assertThat(redis.run("GET a")).isEqualTo(NULL);
  }

  @Test
  void unwatchDiscardAndResetForgetTheWatchedKeys() {
    List<Runnable> ways =
        List.of(
            () -> client.run("UNWATCH"),
            () -> client.pipeline("MULTI", "DISCARD"),
            client.session::reset);
    for (Runnable forget : ways) {
      client.run("WATCH w");
      redis.run("INCR w");
      forget.run();
      assertThat(incrementInMulti()).isInstanceOf(Reply.Array.class);
    }
  }

  @Test
  void databasesAreApartAndASelectInAMultiCountsOnlyIfItRuns() {
    assertThat(client.pipeline("SET a 0", "SELECT 15", "GET a", "SELECT 16", "SET a 15"))
        .containsExactly(OK, OK, NULL, Reply.error("ERR DB index is out of range"), OK);
    assertThat(client.pipeline("MULTI", "GET a", "SELECT 0", "GET a", "EXEC", "GET a"))
        .endsWith(array(bulk("15"), OK, bulk("0")), bulk("0"));
    assertThat(client.pipeline("WATCH w", "INCR w", "MULTI", "SELECT 15", "EXEC", "GET a"))
        .endsWith(NULL_ARRAY, bulk("0"));
  }

  @Test
  void aLocalCommandComesAfterTheEarlierOnesAndBeforeTheLaterOnes() {
    CompletableFuture<Reply> own = new CompletableFuture<>();
    List<Integer> unansweredAtCall = new ArrayList<>();
    client.local.put(
        "own",
        () -> {
          unansweredAtCall.add(client.session.pendingCount());
          return own;
        });
    client.send("INCR n", "OWN", "INCR n");
    assertThat(client.take()).containsExactly(integer(1));
    assertThat(unansweredAtCall).as("itself and the next").containsExactly(2);
    assertThat(redis.run("GET n")).isEqualTo(bulk("1"));
    own.complete(OK);
    assertThat(client.await()).containsExactly(OK, integer(2));
  }

  @Test
  void theLocalCommandsOfAMultiRunOnceAndOnlyIfItCommits() {
    int[] calls = {0};
    client.local.put("own", () -> CompletableFuture.completedFuture(integer(10 * ++calls[0])));
    assertThat(client.pipeline("MULTI", "OWN", "INCR n", "OWN", "EXEC", "OWN"))
        .endsWith(array(integer(10), integer(1), integer(20)), integer(30));
    client.pipeline("WATCH n", "INCR n", "MULTI", "OWN", "EXEC");
    assertThat(calls[0]).isEqualTo(3);
  }
}
