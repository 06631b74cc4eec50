package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests scripts and commands that are CPU-intensive or whose reads depend on earlier reads. */
class LongJobsTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final RedisFixture.Balancer balancer = redis.balancer();

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(balancer.engine.isIdle()).isTrue();
  }

  private void store(int keys, String value) {
    for (int from = 1; from <= keys; from += 4096) {
      List<String> command = new ArrayList<>(List.of("MSET"));
      IntStream.rangeClosed(from, Math.min(keys, from + 4095))
          .forEach(i -> command.addAll(List.of("k" + i, value)));
      redis.call(command.toArray(String[]::new));
    }
    balancer.runs = 0;
  }

  private static String sum(int keys, String term) {
    return "local s = 0 for i = 1, %d do local k = 'k' .. i; s = s + %s end return s"
        .formatted(keys, term);
  }

  @Test
  void aScriptReadsAsManyKeysAsOneCommitHoldsOneAfterAnother() {
    store(TxnLimits.MAX_OPS, "1");
    String script = sum(TxnLimits.MAX_OPS, "redis.call('GET', k)");
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(integer(TxnLimits.MAX_OPS));
    assertThat(balancer.runs).isLessThan(100);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cjson.decode(redis.call('GET', k))",
        "select(2, pcall(redis.call, 'GET', k))",
        "coroutine.wrap(function() coroutine.yield(redis.call('GET', k)) end)()",
        "string.gsub(k, '.+', function(name) return redis.call('GET', name) end)",
        "(redis.call('INCR', k) - 1) * redis.call('GET', k) / (redis.call('GET', k) == '2' and 2 or nil)"
      })
  void aScriptSuspendsForReadsInsidePcallCoroutinesAndCallbacks(String term) {
    store(1100, "1");
    assertThat(redis.call("EVAL", sum(1100, term), "0")).isEqualTo(integer(1100));
    assertThat(balancer.runs).isLessThan(100);
  }

  @Test
  void aScriptInAMultiSuspendsForPageReadsInsteadOfRestarting() {
    for (int i = 1; i <= 200; i++) {
      redis.call("HSET", "k" + i, "n", "1", "a", "x".repeat(9000), "b", "y".repeat(9000));
    }
    RedisFixture.Balancer cold = redis.addBalancer();
    Client client = cold.connect();
    client.pipeline("MULTI", "INCR before");
    client.call(
        "EVAL",
        sum(
            200,
            "redis.call('HINCRBY', k, 'n', 1) + #redis.call('HRANDFIELD', k, 1, 'WITHVALUES')"),
        "0");

    assertThat(client.run("EXEC")).isEqualTo(Reply.array(integer(1), integer(800)));
    assertThat(cold.runs).isLessThan(100);
    assertThat(redis.run("HGET k200 n")).isEqualTo(bulk("2"));
  }

  @Test
  void aSuspendedScriptStillReadsAConsistentSnapshot() {
    store(300, "1");
    Client client = redis.connect();
    Client other = redis.addBalancer().connect();
    balancer.lengthy =
        run -> {
          balancer.lengthy = redis.loop;
          redis.loop.execute(run);
          other.send("MSET k1 101 k300 -99");
        };
    assertThat(client.call("EVAL", sum(300, "redis.call('GET', k)"), "0")).isEqualTo(integer(300));
    assertThat(other.take()).containsExactly(OK);
  }

  @Test
  void aGroupThatFailsWhileAScriptWaitsRefusesIt() {
    store(300, "1");
    balancer.lengthy =
        run -> {
          redis.groups.set(1, Trouble.DOWN);
          redis.loop.execute(run);
        };
    assertThat(
            textOf(
                redis.call(
                    "EVAL", "redis.call('SET', 'x', 1) " + sum(300, "redis.pcall('GET', k)"), "0")))
        .startsWith("TRYAGAIN");
    redis.groups.set(1, Trouble.NONE);
    redis.advance(Duration.ofSeconds(10));
    assertThat(redis.run("GET x")).isEqualTo(NULL);
  }

  /**
   * Sends the commands, and checks that unrelated clients are served while the commands wait for a
   * worker thread.
   */
  private Reply runsAside(String... lines) {
    List<Runnable> held = new ArrayList<>();
    balancer.lengthy = held::add;
    Client client = redis.connect();
    Client sameKey = redis.connect();
    client.send(lines);
    redis.advance(Duration.ZERO);
    sameKey.send("PERSIST big");

    assertThat(held).hasSize(1);
    assertThat(redis.pipeline("INCR other", "EVAL 'return 7' 0"))
        .containsExactly(integer(1), integer(7));
    assertThat(sameKey.take()).isEmpty();

    balancer.lengthy = redis.loop;
    held.forEach(redis.loop::execute);
    assertThat(sameKey.await()).hasSize(1);
    return client.await().getLast();
  }

  @Test
  void aMultiThatComputesForLongHoldsUpOnlyThoseWhoShareAKey() {
    redis.run("SETBIT big 8000000 1");
    List<String> lines = new ArrayList<>(List.of("MULTI", "INCR once"));
    lines.addAll(Collections.nCopies(50, "BITCOUNT big"));
    lines.add("EXEC");
    assertThat(((Reply.Array) runsAside(lines.toArray(String[]::new))).items())
        .hasSize(51)
        .allMatch(integer(1)::equals);
  }

  @Test
  void aLongRunningScriptDelaysOnlyCommandsThatShareAKey() {
    assertThat(
            runsAside(
                "EVAL \"for i = 1, 1000000 do end return redis.call('INCR', KEYS[1])\" 1 big"))
        .isEqualTo(integer(1));
  }

  @Test
  void aCommandOnManyElementsRunsOffTheEventLoop() {
    for (int i = 0; i < 100; i++) {
      redis.call("SADD", "big", i + "x".repeat(8000));
    }
    List<Runnable> held = new ArrayList<>();
    balancer.scripts = held::add;
    Client client = redis.connect();
    client.send("SUNIONSTORE copy big none");
    assertThat(client.take()).isEmpty();

    balancer.scripts = redis.loop;
    held.forEach(redis.loop::execute);
    assertThat(client.await()).containsExactly(integer(100));
  }
}
