package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests conflicts between two balancers. CALLS ({@link ScriptedCommands}) runs its arguments as a
 * script would, so a test can pause its batch. {@code yields} counts the waits for another batch.
 */
class TwoBalancersTest {
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final RedisFixture.Balancer one = redis.balancer();
  private final RedisFixture.Balancer two = redis.addBalancer();
  private final Client here = one.connect();
  private final Client there = two.connect();
  private final String a = groups.keyIn(1, "a");
  private final String b = groups.keyIn(2, "b");

  /**
   * Pauses the commands after their reads, runs {@code change} on the other balancer, and then
   * resumes them.
   */
  private List<Reply> interrupted(String change, String... lines) {
    List<Runnable> held = new ArrayList<>();
    one.scripts = held::add;
    here.send(lines);
    redis.loop.runUntil(() -> !held.isEmpty());
    one.scripts = redis.loop;
    there.run(change);
    held.getFirst().run();
    return here.await();
  }

  @Test
  void noIncrementIsLost() {
    List<Reply> replies = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      here.send("INCR n");
      there.send("INCR n");
      replies.addAll(here.await());
      replies.addAll(there.await());
    }
    assertThat(replies).doesNotHaveDuplicates().allMatch(Reply.Int.class::isInstance);
    assertThat(redis.run("GET n")).isEqualTo(bulk("40"));
    assertThat(one.conflicts + two.conflicts).isPositive();
  }

  @Test
  void aMultiRunsAgainIfAKeyThatItOnlyReadHasChanged() {
    redis.run("SET " + a + " old");
    List<Reply> replies =
        interrupted("SET " + a + " new", "MULTI", "GET " + a, "CALLS 'SET x 1'", "EXEC");
    assertThat(replies.getLast()).isEqualTo(array(bulk("new"), array(OK)));
    assertThat(one.conflicts).isOne();
  }

  @Test
  void aPlainReadCausesNoConflict() {
    redis.run("SET " + a + " old");
    assertThat(interrupted("SET " + a + " new", "GET " + a, "CALLS 'SET x 1'"))
        .containsExactly(bulk("old"), array(OK));
    assertThat(one.conflicts).isZero();
  }

  @Test
  void aPlainReadThatSeesAWriteOfItsBatchIsChecked() {
    redis.run("SET " + b + " old");
    assertThat(interrupted("SET " + b + " new", "CALLS 'SET " + a + " 1'", "MGET " + a + " " + b))
        .containsExactly(array(OK), array(bulk("1"), bulk("new")));
  }

  @Test
  void aReadOnlyMultiSeesAConsistentSnapshot() {
    redis.run("MSET " + a + " 1 " + b + " 1");
    String change = "MSET " + a + " 2 " + b + " 2";
    assertThat(interrupted(change, "MULTI", "GET " + a, "CALLS 'GET " + b + "'", "EXEC").getLast())
        .isEqualTo(array(bulk("2"), array(bulk("2"))));
  }

  @Test
  void aPageThatHasChangedSinceItsRootWasReadIsAConflict() {
    there.run("RPUSH list " + String.join(" ", Collections.nCopies(200, "x".repeat(50))));
    assertThat(interrupted("LSET list 100 new", "LINDEX list 100", "CALLS 'SELECT 0'").getFirst())
        .isEqualTo(bulk("new"));
    assertThat(one.conflicts).isOne();
  }

  @Test
  void aSlowBatchIsNotStarvedByAnotherBalancer() {
    one.scripts = task -> redis.loop.after(TimeUnit.MILLISECONDS.toNanos(5), task);
    here.send("CALLS 'INCR n'");
    int others = 0;
    while (here.session.pendingCount() > 0) {
      redis.advance(Duration.ofMillis(1));
      assertThat(there.run("INCR n")).isInstanceOf(Reply.Int.class);
      others++;
    }
    assertThat(here.take()).singleElement().isInstanceOf(Reply.Array.class);
    assertThat(redis.run("GET n")).isEqualTo(bulk("" + (others + 1)));
    assertThat(two.yields).isPositive();
    assertThat(one.conflicts).isOne();
  }

  @Test
  void afterOneConflictABatchWaitsForItsTurnAndRunsNoScriptInVain() {
    String[] increment = {"MULTI", "INCR n", "CALLS 'SELECT 0'", "EXEC"};
    interrupted("SET n 10", increment);
    List<Runnable> held = new ArrayList<>();
    two.scripts = held::add;
    there.send(increment);
    redis.loop.runUntil(() -> !held.isEmpty());
    here.run("INCR n");
    held.removeFirst().run();
    // the batch's second run, which has reserved the key
    redis.loop.runUntil(() -> !held.isEmpty());
    redis.advance(Duration.ofMillis(1));
    List<Runnable> runs = new ArrayList<>();
    one.scripts =
        run -> {
          runs.add(run);
          redis.loop.execute(run);
        };

    here.send(increment);
    redis.advance(Duration.ofMillis(10));
    assertThat(runs).isEmpty();
    held.removeFirst().run();

    assertThat(there.await().getLast()).isEqualTo(array(integer(13), array(OK)));
    assertThat(here.await().getLast()).isEqualTo(array(integer(14), array(OK)));
    assertThat(runs).hasSize(1);
  }

  @Test
  void claimsEndWithABatchThatWritesNothing() {
    interrupted("SET " + a + " 1", "MULTI", "GET " + a, "CALLS 'GET " + b + "'", "EXEC");
    assertThat(one.conflicts).isOne();
    redis.advance(Duration.ofMillis(1));
    assertThat(there.run("INCR " + a)).isEqualTo(integer(2));
    assertThat(two.yields).isZero();
  }

  @Test
  void aLargeHashIsReadWholeDespiteConcurrentWrites() {
    String value = "x".repeat(100_000);
    for (int i = 0; i < 60; i++) {
      there.call("HSET", "hash", "field" + i, value);
    }
    one.scripts = task -> redis.loop.after(TimeUnit.MILLISECONDS.toNanos(5), task);
    here.send("HGETALL hash", "CALLS 'SELECT 0'");
    for (int i = 0; here.session.pendingCount() > 0; i++) {
      redis.advance(Duration.ofMillis(1));
      assertThat(there.call("HSET", "hash", "field" + i % 60, value + i)).isEqualTo(integer(0));
    }
    assertThat(((Reply.MapOf) here.take().getFirst()).items().size()).isEqualTo(120);
    assertThat(one.conflicts).isBetween(1, 3);
  }
}
