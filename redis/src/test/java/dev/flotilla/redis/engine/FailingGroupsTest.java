package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FailingGroupsTest {
  private static final int GROUP_OF_A = 1;
  private static final int GROUP_OF_B = 2;
  private static final long MAX_FAILURE_MILLIS = 6_500;
  private static final long MIN_LOCK_WAIT_MILLIS = 15_000;
  private static final long MAX_LOCK_WAIT_MILLIS = 21_000;
  private final RedisFixture redis = ScriptedCommands.fixture();
  private final MemoryGroups groups = redis.groups;
  private final String a = groups.keyIn(GROUP_OF_A, "a");
  private final String b = groups.keyIn(GROUP_OF_B, "b");

  @AfterEach
  void nothingIsLeftInALane() {
    assertThat(redis.balancer().engine.isIdle()).isTrue();
  }

  private void heal(int group) {
    groups.set(group, Trouble.NONE);
    redis.advance(Duration.ofSeconds(5));
  }

  @Test
  void withoutALeaderCommandsGetTryAgainAndHaveNoEffect() {
    redis.run("GET " + a);
    groups.set(GROUP_OF_A, Trouble.DOWN);
    for (String line : List.of("GET " + a, "SET " + a + " 1", "INCR " + a, "DBSIZE")) {
      long start = redis.now();
      assertThat(textOf(redis.run(line))).startsWith("TRYAGAIN");
      assertThat(redis.now() - start).isLessThan(MAX_FAILURE_MILLIS);
    }
    heal(GROUP_OF_A);
    assertThat(redis.run("GET " + a)).isEqualTo(NULL);
  }

  /** Celery's and RQ's workers connect again after LOADING, and exit after TRYAGAIN. */
  @Test
  void withoutALeaderTheFirstCommandOfAConnectionGetsLoadingAndHasNoEffect() {
    groups.set(GROUP_OF_A, Trouble.DOWN);
    for (String line : List.of("GET " + a, "SET " + a + " 1 NX", "INCR " + a)) {
      Client client = redis.connect();
      client.run("SELECT 0");
      assertThat(textOf(client.run(line))).startsWith("LOADING");
    }
    Client client = redis.connect();
    client.run("MULTI");
    client.run("INCR " + a);
    assertThat(textOf(client.run("EXEC"))).startsWith("LOADING");
    heal(GROUP_OF_A);
    assertThat(redis.run("GET " + a)).isEqualTo(NULL);
  }

  @Test
  void aConnectionGetsLoadingForAsLongAsNoneOfItsCommandsHasRun() {
    groups.set(GROUP_OF_A, Trouble.DOWN);
    Client client = redis.connect();
    client.send("INCR " + a);
    client.send("INCR " + a);
    assertThat(textOf(client.await().getLast())).startsWith("LOADING");
    assertThat(textOf(client.run("INCR " + a))).startsWith("LOADING");
  }

  /** After LOADING, redis-py may send the whole pipeline again. */
  @Test
  void aPipelineOfWhichAnotherCommandMayTakeEffectGetsTryAgain() {
    groups.set(GROUP_OF_A, Trouble.DOWN);
    Client before = redis.connect();
    before.send("INCR " + a);
    before.send("INCR " + b);
    assertThat(textOf(before.await().getFirst())).startsWith("TRYAGAIN");

    Client after = redis.connect();
    after.run("INCR " + b);
    assertThat(textOf(after.run("INCR " + a))).startsWith("TRYAGAIN");
  }

  /** Some libraries send WATCH with their reads, and do not look at its reply. */
  @Test
  void theExecAfterAFailedWatchHasNoEffect() {
    Client client = redis.connect();
    groups.set(GROUP_OF_A, Trouble.DOWN);
    assertThat(client.run("WATCH " + a)).isInstanceOf(Reply.Failure.class);
    heal(GROUP_OF_A);
    for (Reply expected : List.of(Reply.NULL_ARRAY, Reply.array(List.of(integer(1))))) {
      client.run("MULTI");
      client.run("INCR " + a);
      assertThat(client.run("EXEC")).isEqualTo(expected);
    }
  }

  @Test
  void aShortOutageIsNotNoticed() {
    groups.set(GROUP_OF_A, Trouble.DOWN);
    redis.loop.after(TimeUnit.SECONDS.toNanos(1), () -> groups.set(GROUP_OF_A, Trouble.NONE));
    assertThat(redis.run("INCR " + a)).isEqualTo(integer(1));
  }

  @Test
  void commandsAreNotRunAgainAndAgainWhileTheCircuitBreakerIsOpen() {
    groups.set(GROUP_OF_A, Trouble.ANSWERS_LOST);
    writeFromNewClients(20, "timed-out").forEach(Client::await);
    int runsBefore = redis.balancer().runs;

    groups.recording = true;
    List<Client> crowd = writeFromNewClients(200, "crowd");
    redis.advance(Duration.ofSeconds(2));
    assertThat(groups.commands).as("the probes of the circuit breaker").hasSizeLessThan(30);
    int probingWrites =
        groups.commands.stream()
            .mapToInt(probe -> probe.hasBatch() ? probe.getBatch().getCommandsCount() : 1)
            .sum();
    groups.set(GROUP_OF_A, Trouble.NONE);
    redis.advance(Duration.ofMillis(300));

    // The probes of the circuit breaker still wait for their lost answers.
    assertThat(crowd)
        .filteredOn(client -> client.session.pendingCount() > 0)
        .hasSize(probingWrites);
    crowd.forEach(Client::await);
    assertThat(redis.balancer().runs - runsBefore).isLessThan(4 * crowd.size());
  }

  private List<Client> writeFromNewClients(int count, String prefix) {
    List<Client> clients = Stream.generate(redis::connect).limit(count).toList();
    for (int i = 0; i < count; i++) {
      clients.get(i).send("MSET " + groups.keyIn(GROUP_OF_A, prefix + i + ":") + " 1");
      redis.advance(Duration.ofMillis(1));
    }
    return clients;
  }

  @Test
  void anUnknownOutcomeIsATimeoutAndIsNeverRepeated() {
    redis.run("SET " + b + " read");
    groups.set(GROUP_OF_A, Trouble.ANSWERS_LOST);
    List<Reply> replies = redis.pipeline("GET " + b, "INCR " + a, "GET " + a);
    assertThat(replies.getFirst()).isEqualTo(bulk("read"));
    assertThat(textOf(replies.get(1))).startsWith("TIMEOUT");
    assertThat(textOf(replies.get(2))).startsWith("TIMEOUT");
    assertThat(textOf(redis.run("SET {" + "redis/0/" + a + "} 1"))).startsWith("TIMEOUT");
    heal(GROUP_OF_A);
    assertThat(redis.run("GET " + a)).isEqualTo(bulk("1"));
  }

  @Test
  void aConnectionThatNeedsADeadGroupDoesNotFailTheOthersOfItsBatch() {
    groups.set(GROUP_OF_B, Trouble.DOWN);
    Client unlucky = redis.connect();
    Client other = redis.connect();
    unlucky.send("MSET " + a + " 100 " + b + " 100");
    other.send("INCR " + a);
    assertThat(other.await()).containsExactly(integer(1));
    assertThat(textOf(unlucky.await().getFirst())).startsWith("LOADING");
    assertThat(redis.balancer().splits).isOne();
  }

  @Test
  void commandsOutlastTheLockOfABalancerThatDied() {
    Runnable unlock = groups.lock(GROUP_OF_A, a);
    List<Client> clients = List.of(redis.connect(), redis.connect());
    clients.forEach(client -> client.send("INCR " + a));
    redis.advance(Duration.ofSeconds(8));
    unlock.run();

    assertThat(clients.get(0).await()).containsExactly(integer(1));
    assertThat(clients.get(1).await()).containsExactly(integer(2));
  }

  @Test
  void aLockThatNeverEndsFailsOnlyTheConnectionThatNeedsItsKey() {
    groups.lock(GROUP_OF_A, a);
    long start = redis.now();
    Client unlucky = redis.connect();
    Client other = redis.connect();
    unlucky.send("MSET " + a + " 100 " + b + " 100");
    other.send("INCR " + b);

    assertThat(other.await()).containsExactly(integer(1));
    assertThat(redis.now() - start).isLessThan(MAX_FAILURE_MILLIS);
    assertThat(textOf(unlucky.await().getFirst())).startsWith("TRYAGAIN");
    assertThat(redis.now() - start).isBetween(MIN_LOCK_WAIT_MILLIS, MAX_LOCK_WAIT_MILLIS);
  }

  @Test
  void locksInTwoGroupsThatNeverEndFailACommandAsSoonAsOneDoes() {
    String c = groups.keyIn(3, "c");
    groups.lock(GROUP_OF_B, b);
    groups.lock(3, c);
    long start = redis.now();

    assertThat(textOf(redis.run("MSET " + a + " 1 " + b + " 1 " + c + " 1")))
        .startsWith("TRYAGAIN");
    assertThat(redis.now() - start).isBetween(MIN_LOCK_WAIT_MILLIS, MAX_LOCK_WAIT_MILLIS);
  }

  @Test
  void aFullDiskRefusesOnlyTheCommandsThatNeedSpaceThere() {
    String old = groups.keyIn(GROUP_OF_A, "old");
    redis.run("SET " + old + " 1");
    groups.set(GROUP_OF_A, Trouble.DISK_FULL);
    long start = redis.now();
    assertThat(textOf(redis.run("SET " + a + " 1"))).startsWith("OOM").contains("disk");
    Client other = redis.connect();
    other.send("EXISTS " + a);
    List<Reply> replies = redis.pipeline("INCR " + b, "INCR " + a, "DEL " + old, "INCR " + b);
    assertThat(textOf(replies.get(1))).startsWith("OOM");
    assertThat(List.of(replies.get(0), replies.get(2), replies.get(3)))
        .containsExactly(integer(1), integer(1), integer(2));
    assertThat(other.await()).containsExactly(integer(0));
    assertThat(redis.now() - start).isLessThan(100);
  }

  @Test
  void aScriptWithManyListsDoesNotHoldItsLaneForLong() {
    groups.set(GROUP_OF_B, Trouble.DOWN);
    StringBuilder script = new StringBuilder("CALLS");
    for (int i = 0; i < 100; i++) {
      script.append(" 'KEYS *").append(i).append("'");
    }
    long start = redis.now();
    assertThat(textOf(redis.run(script.toString()))).contains("had no effect");
    assertThat(redis.now() - start).isLessThan(MAX_FAILURE_MILLIS);
  }
}
