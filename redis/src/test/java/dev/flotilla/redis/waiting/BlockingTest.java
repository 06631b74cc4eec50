package dev.flotilla.redis.waiting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Balancer;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers wait at one balancer, and producers write at another unless a test says otherwise. */
class BlockingTest {
  private static final Duration MOMENT = Duration.ofMillis(100);

  private final RedisFixture redis = new RedisFixture();
  private final Balancer workers = redis.addBalancer();

  private Client blocked(String... lines) {
    Client client = workers.connect();
    client.send(lines);
    assertThat(replies(client)).isEmpty();
    assertThat(client.blocked).isTrue();
    return client;
  }

  private List<String> replies(Client client) {
    redis.advance(MOMENT);
    return ReplyText.of(client.take());
  }

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  @Test
  void waitersAreServedInTheirOrder() {
    List<Client> line = IntStream.range(0, 5).mapToObj(_ -> blocked("BLPOP other q 0")).toList();

    run("RPUSH q a");
    assertThat(replies(line.get(0))).containsExactly("[q, a]");
    run("RPUSH q b c d");

    assertThat(line.stream().map(this::replies))
        .containsExactly(
            List.of(), List.of("[q, b]"), List.of("[q, c]"), List.of("[q, d]"), List.of());
    assertThat(line.stream().map(client -> client.blocked))
        .containsExactly(false, false, false, false, true);
  }

  @Test
  void aLocalWaiterIsAheadOfThePushersNextCommand() {
    blocked("BLMOVE one two RIGHT LEFT 0");
    blocked("BLMOVE two three LEFT RIGHT 0");
    redis.groups.holdEvents(true);
    Client pusher = workers.connect();

    pusher.run("RPUSH one job");

    assertThat(ReplyText.of(pusher.run("LLEN one"))).isEqualTo(":0");
    assertThat(ReplyText.of(pusher.run("LLEN two"))).isEqualTo(":0");
    assertThat(ReplyText.of(pusher.run("LLEN three"))).isEqualTo(":1");
  }

  @Test
  void aTimeoutEndsTheWaitAndThePipelineGoesOn() {
    Client client = blocked("BRPOP q 2", "SET after 1");
    assertThat(run("EXISTS after")).isEqualTo(":0");

    redis.advance(Duration.ofMillis(1700));
    assertThat(replies(client)).isEmpty();
    redis.advance(MOMENT);

    assertThat(replies(client)).containsExactly("nil[]", "+OK");
    run("RPUSH q a");
    assertThat(replies(client)).isEmpty();
    assertThat(run("LLEN q")).isEqualTo(":1");
  }

  @Test
  void aTimeoutDoesNotDiscardAPopThatIsUnderWay() {
    Client client = blocked("BLPOP q 0");
    redis.groups.holdEvents(true);
    run("RPUSH q a");
    int batches = workers.batches;
    redis.groups.recording = true;
    redis.groups.holdEvents(false);
    redis.loop.runUntil(() -> !redis.groups.commands.isEmpty());
    assertThat(workers.batches).isEqualTo(batches);

    assertThat(client.session.unblock(false)).isTrue();

    assertThat(replies(client)).containsExactly("[q, a]");
  }

  @Test
  void clientUnblockRepliesWithNilOrAnError() {
    Client quiet = blocked("BLPOP q 0");
    Client loud = blocked("BLPOP q 0");

    assertThat(quiet.session.unblock(false)).isTrue();
    assertThat(loud.session.unblock(true)).isTrue();

    assertThat(replies(quiet)).containsExactly("nil[]");
    assertThat(replies(loud)).containsExactly("-UNBLOCKED client unblocked via CLIENT UNBLOCK");
    assertThat(quiet.session.unblock(false)).isFalse();
  }

  @Test
  void aClosedConnectionTakesNothingEvenIfItWasWoken() {
    Client idle = blocked("BLPOP q 0");
    Client first = blocked("BLPOP q 0");
    Client second = blocked("BLPOP q 0");
    Client third = blocked("BLPOP q 0");
    idle.session.close();
    redis.groups.holdEvents(true);
    Client pusher = workers.connect();
    int[] runs = {0};
    workers.scripts =
        run -> {
          // The script runs a second time once the waiters have joined its batch.
          if (++runs[0] == 2) {
            first.session.close();
            second.session.close();
          }
          redis.loop.execute(run);
        };
    pusher.send("EVAL \"return redis.call('RPUSH', KEYS[1], 'a')\" 1 q");

    assertThat(replies(third)).containsExactly("[q, a]");
    assertThat(workers.engine.isIdle()).isTrue();
  }

  @Test
  void aWriteOfAnotherTypeWakesOnlyWaitersForThatType() {
    List<Client> ofList = List.of(blocked("BLPOP k q 0"), blocked("BLPOP k q 0"));
    Client ofSet = blocked("BZPOPMIN k 0");

    run("ZADD k 1 a 2 b");
    assertThat(replies(ofSet)).containsExactly("[k, a, 1]");
    run("RPUSH q job");

    assertThat(ofList.stream().map(this::replies)).containsExactly(List.of("[q, job]"), List.of());
  }

  @Test
  void everyReaderOfAStreamIsWokenWithWhatFollowsItsId() {
    run("XADD s 1 f old");
    List<Client> far =
        IntStream.range(0, 3).mapToObj(_ -> blocked("XREAD BLOCK 0 STREAMS s 9")).toList();
    Client next = blocked("XREAD BLOCK 0 STREAMS s $");

    redis.pipeline("MULTI", "XADD s 2 f a", "XADD s 3 f b", "EXEC");

    assertThat(replies(next)).containsExactly("[[s, [[2-0, [f, a]], [3-0, [f, b]]]]]");
    assertThat(far).allMatch(client -> client.blocked);
  }

  @Test
  void aKeyOfAnotherDatabaseWakesNobody() {
    Client client = blocked("BLPOP q 0");

    redis.pipeline("SELECT 1", "RPUSH q a");
    assertThat(replies(client)).isEmpty();
    run("MOVE q 0");

    assertThat(replies(client)).containsExactly("[q, a]");
  }

  /**
   * Interleaves the push at every step between the pop's start and its entry into the wait queue.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPushDuringTheFirstReadIsNotMissed(boolean watchIsOpen) {
    for (int steps = 0; steps < 40; steps++) {
      Balancer balancer = watchIsOpen ? workers : redis.addBalancer();
      Client client = balancer.connect();
      String keys = redis.groups.keyIn(1, "a" + steps) + " " + redis.groups.keyIn(2, "b" + steps);
      String push = "RPUSH " + keys.split(" ")[0] + " job";
      Client pusher = redis.connect();
      Runnable pop = () -> client.send("BLPOP " + keys + " 0");
      (steps < 20 ? (Runnable) () -> pusher.send(push) : pop).run();
      redis.loop.runSome(Math.abs(steps - 20));
      (steps < 20 ? pop : (Runnable) () -> pusher.send(push)).run();

      assertThat(replies(client)).as("after %d steps", steps).hasSize(1);
    }
  }

  @Test
  void changesThatTheWatchHasMissedWakeAll() {
    Client client = blocked("BLPOP {t}q 0");
    redis.groups.holdEvents(true);
    run("RPUSH {t}q a");
    redis.overflowHistory("{t}large");
    assertThat(replies(client)).isEmpty();

    redis.groups.holdEvents(false);

    assertThat(replies(client)).containsExactly("[{t}q, a]");
  }

  @Test
  void aGroupThatIsDownDoesNotStopTheQueuesOfOthers() {
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);
    String key = redis.groups.keyIn(2, "q");
    Client client = blocked("BLPOP " + key + " 0");

    run("RPUSH " + key + " a");
    redis.advance(Duration.ofSeconds(2));

    assertThat(replies(client)).containsExactly("[" + key + ", a]");
  }

  @Test
  void idleWaitersCostNothingAndElementsCostFewBatches() {
    List<Client> line = IntStream.range(0, 1000).mapToObj(_ -> workers.connect()).toList();
    line.forEach(client -> client.send("BRPOP q 0"));
    redis.advance(MOMENT);
    int batches = workers.batches;

    redis.advance(Duration.ofMinutes(1));
    assertThat(workers.batches).isEqualTo(batches);
    run("LPUSH q one");
    redis.advance(MOMENT);
    assertThat(workers.batches).isEqualTo(batches + 1);
    run(
        "LPUSH q "
            + IntStream.range(0, 500).mapToObj(i -> "j" + i).collect(Collectors.joining(" ")));
    redis.advance(MOMENT);

    assertThat(line.stream().filter(client -> client.blocked))
        .containsExactlyElementsOf(line.subList(501, 1000));
    assertThat(workers.batches - batches).isLessThan(12);
  }

  @Test
  void theWatchEndsSomeTimeAfterTheLastWaiter() {
    blocked("BLPOP q 1");
    redis.advance(Duration.ofMinutes(1));
    redis.groups.recording = true;

    redis.advance(Duration.ofMinutes(1));

    assertThat(redis.groups.queries).isEmpty();
  }

  /** Celery's and RQ's workers exit when their pop gets an error. */
  @Test
  void aPopWaitsForAGroupThatHasNoLeader() {
    String queue = redis.groups.keyIn(1, "q");
    run("RPUSH " + queue + " job");
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);
    Client worker = workers.connect();
    Client idle = workers.connect();
    Client gone = workers.connect();
    gone.send("BRPOP " + queue + " 0");
    worker.send("BRPOP " + queue + " 1");
    idle.send("BRPOP " + redis.groups.keyIn(1, "empty") + " 10");

    redis.advance(Duration.ofSeconds(20));
    assertThat(replies(worker)).isEmpty();
    assertThat(worker.blocked).isTrue();
    gone.session.close();
    redis.advance(Duration.ofSeconds(5));
    redis.groups.set(1, MemoryGroups.Trouble.NONE);
    redis.advance(Duration.ofSeconds(5));

    assertThat(replies(worker)).containsExactly("[" + queue + ", job]");
    assertThat(replies(idle)).singleElement().asString().contains("nil");
    assertThat(List.of(worker, idle, gone)).noneMatch(client -> client.blocked);
  }

  @Test
  void aWaiterThatIsWokenWithoutALeaderWaitsOnAndHoldsUpNobody() {
    String lost = redis.groups.keyIn(1, "lost");
    String live = redis.groups.keyIn(2, "live");
    Client both = blocked("BLPOP " + lost + " " + live + " 0");
    Client one = blocked("BLPOP " + live + " 0");
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);

    run("RPUSH " + live + " a b");
    redis.advance(Duration.ofSeconds(20));
    assertThat(replies(one)).containsExactly("[" + live + ", a]");
    assertThat(replies(both)).isEmpty();
    redis.groups.set(1, MemoryGroups.Trouble.NONE);
    redis.advance(Duration.ofSeconds(5));

    assertThat(replies(both)).containsExactly("[" + live + ", b]");
  }

  @Test
  void aPopThatWaitsForALeaderCanBeUnblocked() {
    String queue = redis.groups.keyIn(1, "q");
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);
    Client quiet = workers.connect();
    Client loud = workers.connect();
    quiet.send("BRPOP " + queue + " 0");
    loud.send("BRPOP " + queue + " 0");
    redis.advance(Duration.ofSeconds(10));

    assertThat(quiet.session.unblock(false)).isTrue();
    assertThat(loud.session.unblock(true)).isTrue();
    redis.advance(Duration.ofSeconds(10));

    assertThat(replies(quiet)).singleElement().asString().contains("nil");
    assertThat(replies(loud)).singleElement().asString().startsWith("-UNBLOCKED");
    assertThat(List.of(quiet, loud)).noneMatch(client -> client.blocked);
  }

  /** After LOADING, redis-py would send the push again too. */
  @Test
  void aPopThatFollowsAWriteInItsPipelineGetsTryAgain() {
    Client worker = workers.connect();
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);
    worker.send(
        "LPUSH " + redis.groups.keyIn(2, "requests") + " x",
        "BRPOP " + redis.groups.keyIn(1, "replies") + " 0");

    redis.advance(Duration.ofSeconds(69));

    assertThat(replies(worker)).hasSize(2).last().asString().startsWith("-TRYAGAIN");
  }

  @Test
  void aPopWaitsForALeaderForAMinute() {
    Client worker = workers.connect();
    worker.run("LLEN q");
    redis.groups.set(1, MemoryGroups.Trouble.DOWN);
    worker.send("BRPOP " + redis.groups.keyIn(1, "q") + " 0");

    redis.advance(Duration.ofSeconds(59));
    assertThat(replies(worker)).isEmpty();
    redis.advance(Duration.ofSeconds(10));

    assertThat(replies(worker)).singleElement().asString().startsWith("-LOADING");
    assertThat(worker.blocked).isFalse();
  }

  @Test
  void aScriptNeverBlocks() {
    assertThat(run("EVAL \"return redis.call('BLMPOP', 0, 1, 'q', 'LEFT')\" 0")).isEqualTo("nil");
    assertThat(run("EVAL \"return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 's', '$')\" 0"))
        .isEqualTo("nil");
  }

  /** Workers with overlapping queues and timeouts at both balancers, in random interleavings. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void eachJobIsPoppedOnceAndNoWorkerBlocksOnANonEmptyQueue(int seed) {
    Random random = new Random(seed);
    List<Balancer> balancers = List.of(redis.balancer(), workers);
    List<String> queues =
        IntStream.rangeClosed(1, 3).mapToObj(group -> redis.groups.keyIn(group, "q")).toList();
    List<Client> pool =
        IntStream.range(0, 9).mapToObj(i -> balancers.get(i % 2).connect()).toList();
    List<String> pushed = new ArrayList<>();
    List<String> taken = new ArrayList<>();
    for (int round = 0; round < 30; round++) {
      for (int i = 0; i < 12; i++) {
        int worker = random.nextInt(2 * pool.size());
        if (worker >= pool.size()) {
          pushed.add("job" + pushed.size());
          balancers
              .get(worker % 2)
              .connect()
              .send("LPUSH " + queues.get(random.nextInt(3)) + " " + pushed.getLast());
        } else if (pool.get(worker).session.pendingCount() == 0) {
          String keys =
              queues.get(worker % 3) + (worker < 5 ? " " + queues.get((worker + 1) % 3) : "");
          pool.get(worker).send("BRPOP " + keys + (random.nextBoolean() ? " 0" : " 0.001"));
        }
        redis.loop.runSome(random.nextInt(25));
      }
      redis.advance(Duration.ofMillis(500));
      for (int worker = 0; worker < pool.size(); worker++) {
        ReplyText.of(pool.get(worker).take()).stream()
            .filter(reply -> !reply.equals("nil[]"))
            .forEach(reply -> taken.add(reply.replaceAll(".*, |]", "")));
        if (pool.get(worker).blocked) {
          assertThat(run("LLEN " + queues.get(worker % 3))).isEqualTo(":0");
        }
      }
    }
    assertThat(taken).hasSizeGreaterThan(50);
    for (String queue : queues) {
      for (String job = run("LPOP " + queue); !job.equals("nil"); job = run("LPOP " + queue)) {
        taken.add(job);
      }
    }
    assertThat(taken).containsExactlyInAnyOrderElementsOf(pushed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"RPUSH a 1 2 3;RPUSH b x", "RPUSH b x;RPUSH a 1 2 3"})
  void aWaiterThatAnotherKeyWakesDoesNotPassOlderOnes(String pushes) {
    List<Client> line =
        Stream.of("a", "a", "a", "a b").map(keys -> blocked("BLPOP " + keys + " 0")).toList();
    workers.connect().pipeline(pushes.split(";"));
    assertThat(line.stream().flatMap(client -> replies(client).stream()))
        .containsExactly("[a, 1]", "[a, 2]", "[a, 3]", "[b, x]");
  }

  @Test
  void aWaiterKeepsItsQueuePositionAfterASpuriousWakeup() {
    for (int steps = 0; steps < 30; steps++) {
      blocked("BLPOP b 0");
      Client older = blocked("BLPOP a b 0");
      Client younger = blocked("BLPOP a 0");
      workers.connect().send("RPUSH b 1");
      redis.loop.runSome(steps);
      workers.connect().send("RPUSH a 2");
      assertThat(replies(older)).as("after %d steps", steps).containsExactly("[a, 2]");
      younger.session.close();
    }
  }
}
