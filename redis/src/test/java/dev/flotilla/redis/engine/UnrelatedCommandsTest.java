package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.integer;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Balancer;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command waits only for its own keys and groups. */
class UnrelatedCommandsTest {
  private static final Duration BRIEFLY = Duration.ofMillis(600);

  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;
  private final String locked = groups.keyIn(1, "locked");
  private final String other = groups.keyIn(1, "other");

  private static Client send(Balancer balancer, String command) {
    Client client = balancer.connect();
    client.send(command);
    return client;
  }

  private Client send(String command) {
    return send(redis.balancer(), command);
  }

  private List<Client> sendEach(int clients, IntFunction<String> command) {
    return IntStream.range(0, clients).mapToObj(i -> send(command.apply(i))).toList();
  }

  @Test
  void aPopDoesNotWaitBehindAPopOfAKeyThatALargeCommandHasLocked() {
    redis.largeJobs = new LargeJobOptions(2, 2);
    Balancer balancer = redis.addBalancer();
    List<Runnable> held = new ArrayList<>();
    balancer.lengthy = held::add;
    redis.run("RPUSH " + other + " job");
    send(balancer, "MSET " + locked + " 1 a 1 b 1 c 1");
    redis.advance(BRIEFLY);
    assertThat(held).hasSize(1);
    for (int i = 0; i < 2; i++) {
      send(balancer, "BRPOP " + locked + " " + other + " 0");
    }
    redis.advance(Duration.ofMillis(1));

    Client alone = send(balancer, "BRPOP " + other + " 0");
    redis.advance(BRIEFLY);

    assertThat(ReplyText.of(alone.take().getFirst())).contains("job");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 500})
  void aPopDoesNotWaitBehindAPopOfAKeyLockedByAnotherBalancer(int laterMillis) {
    redis.run("RPUSH " + other + " job");
    groups.lock(1, locked);
    send("BRPOP " + locked + " " + other + " 0");
    if (laterMillis > 0) {
      redis.advance(Duration.ofMillis(laterMillis));
    }

    Client alone = send("BRPOP " + other + " 0");
    redis.advance(BRIEFLY);

    assertThat(ReplyText.of(alone.take().getFirst())).contains("job");
  }

  @Test
  void duringAnOutageAParkedPopIsServedAlthoughAnOlderOneAlsoWaitsForALockedKey() {
    Client both = send("BRPOP " + locked + " " + other + " 0");
    redis.advance(BRIEFLY);
    Client alone = send("BRPOP " + other + " 0");
    redis.advance(BRIEFLY);
    Runnable unlock = groups.lock(1, locked);
    groups.set(2, Trouble.DOWN);
    send("INCR " + groups.keyIn(2, "dead"));

    long start = redis.now();
    redis.run("RPUSH " + other + " first");
    assertThat(redis.now() - start).isLessThan(1_000);
    redis.advance(BRIEFLY);

    assertThat(ReplyText.of(alone.take().getFirst())).contains("first");
    unlock.run();
    redis.advance(BRIEFLY);
    redis.run("RPUSH " + other + " second");
    assertThat(ReplyText.of(both.await().getFirst())).contains("second");
  }

  @Test
  void aWriteDoesNotWaitForACommandThatAlsoNeedsALockedKey() {
    groups.lock(1, locked);
    send("MSET " + locked + " 1 " + other + " 1");

    Client alone = send("INCR " + other);
    redis.advance(BRIEFLY);

    assertThat(alone.take()).containsExactly(integer(1));
  }

  @Test
  void aBacklogForADeadGroupFailsOnTimeAndDelaysNoOtherGroup() {
    groups.set(1, Trouble.DOWN);
    List<Client> crowd = sendEach(2_000, i -> "INCR " + groups.keyIn(1, "k" + i + ":"));

    assertThat(send("SET " + groups.keyIn(2, "k") + " 1").take()).containsExactly(OK);
    redis.advance(Duration.ofMillis(2_500));
    assertThat(crowd).allSatisfy(client -> assertThat(client.take()).isEmpty());
    redis.advance(Duration.ofMillis(600));
    // The few that were sent as probes in the last second have a second each.
    assertThat(crowd).filteredOn(client -> client.session.pendingCount() > 0).hasSizeLessThan(200);
    redis.advance(Duration.ofMillis(1_000));
    assertThat(crowd)
        .allSatisfy(client ->
            assertThat(ReplyText.of(client.take().getFirst()))
                .containsAnyOf("LOADING", "TRYAGAIN"));
  }

  @Test
  void aQueuedCommandForADeadGroupDoesNotHoldUpItsOtherKey() {
    String healthy = groups.keyIn(2, "healthy");
    groups.set(1, Trouble.DOWN);
    sendEach(
        2_000, i -> "RENAME %s %s".formatted(groups.keyIn(1, i + ":"), groups.keyIn(2, i + ":")));
    send("RENAME " + locked + " " + healthy);
    redis.advance(Duration.ofMillis(1));

    Client alone = send("INCR " + healthy);
    redis.advance(BRIEFLY);

    assertThat(alone.take()).containsExactly(integer(1));
  }

  @Test
  void aCommandQueuedBehindOneForADeadGroupDoesNotBlockItsOtherKey() {
    String healthy = groups.keyIn(2, "healthy");
    groups.set(1, Trouble.DOWN);
    sendEach(2_000, i -> "INCR " + groups.keyIn(1, i + ":"));
    send("INCR " + locked);
    redis.advance(Duration.ofMillis(1));
    send("RENAME " + locked + " " + healthy);

    Client alone = send("INCR " + healthy);
    redis.advance(BRIEFLY);

    assertThat(alone.take()).containsExactly(integer(1));
  }

  @Test
  void queuedLargeWritesCompleteAfterTheirClientsClose() {
    List<Runnable> held = new ArrayList<>();
    redis.balancer().lengthy = held::add;
    for (int i = 0; i < 4; i++) {
      redis.run("INCR " + other);
      redis.advance(Duration.ofMillis(100));
    }
    for (String prefix : List.of(" a", " b")) {
      String pairs = IntStream.range(0, 5_000).mapToObj(i -> prefix + i + " v").collect(joining());
      send("MSET" + pairs).session.endInput(Presence.SENT_AND_CLOSED);
    }
    redis.advance(BRIEFLY);
    assertThat(held).hasSize(1);

    redis.balancer().lengthy = redis.loop;
    held.forEach(redis.loop::execute);
    redis.advance(Duration.ofSeconds(5));

    assertThat(redis.run("EXISTS a1 b1")).isEqualTo(integer(2));
  }

  @Test
  void aHotKeyKeepsItsLargeBatchesWhileBulkWorkIsLimited() {
    for (int i = 0; i < 4; i++) {
      redis.run("INCR " + other);
      redis.advance(Duration.ofMillis(100));
    }
    int before = redis.balancer().batches;

    sendEach(200, _ -> "SET " + locked + " " + "x".repeat(4_000) + " KEEPTTL")
        .forEach(Client::await);

    assertThat(redis.balancer().batches - before).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriteOfManyKeysTakesShortStepsOnlyBesideOtherClients(boolean hasOthers) {
    for (int i = 0; hasOthers && i < 4; i++) {
      redis.run("INCR " + other);
      redis.advance(Duration.ofMillis(100));
    }
    groups.recording = true;

    String pairs = IntStream.range(0, 5_000).mapToObj(i -> " k" + i + " v").collect(joining());
    assertThat(redis.run("MSET" + pairs)).isEqualTo(OK);

    assertThat(groups.commands.stream().anyMatch(command -> command.hasLargeStep()))
        .isEqualTo(hasOthers);
    assertThat(groups.commands)
        .map(command -> command.getLargeStep().getOpsCount() + command.getResolve().getMaxRecords())
        .allMatch(records -> records <= TxnLimits.HEAVY_STEP_RECORDS);
  }

  @Test
  void aFlushBesideOtherClientsTakesShortSteps() {
    redis.pipeline(
        IntStream.range(0, 900).mapToObj(i -> "SET k" + i + " v").toArray(String[]::new));
    for (int i = 0; i < 6; i++) {
      redis.run("INCR " + other);
      redis.advance(Duration.ofMillis(100));
    }
    groups.recording = true;

    assertThat(redis.run("FLUSHDB")).isEqualTo(OK);

    assertThat(groups.commands)
        .isNotEmpty()
        .allMatch(command -> command.getBatch().getCommandsCount() <= 128);
    assertThat(redis.run("DBSIZE")).isEqualTo(integer(0));
  }

  @Test
  void aBacklogOnALockedKeyDoesNotDelayTheGroupsOtherKeys() {
    groups.lock(1, locked);
    sendEach(2_000, i -> "SET " + locked + " " + i);

    Client alone = send("INCR " + other);
    redis.advance(BRIEFLY);

    assertThat(alone.take()).containsExactly(integer(1));
  }
}
