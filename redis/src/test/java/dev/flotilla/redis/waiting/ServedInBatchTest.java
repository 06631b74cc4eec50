package dev.flotilla.redis.waiting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** As in Redis, a blocked command runs directly after the command that has something for it. */
class ServedInBatchTest {
  private static final Duration MOMENT = Duration.ofMillis(100);

  private final RedisFixture redis = new RedisFixture();
  private RedisFixture.Balancer balancer = redis.balancer();

  private List<Client> blocked(Stream<String> commands) {
    List<Client> clients =
        commands
            .map(command -> {
              Client client = balancer.connect();
              client.send(command);
              redis.advance(Duration.ZERO);
              return client;
            })
            .toList();
    redis.advance(MOMENT);
    assertThat(clients).allMatch(client -> client.blocked);
    return clients;
  }

  private String replies(List<Client> clients) {
    redis.advance(MOMENT);
    return clients.stream()
        .map(client -> client.take().stream().map(ReplyText::of).findFirst().orElse("blocked"))
        .collect(Collectors.joining(";"));
  }

  private String pipeline(String commands) {
    return String.join(";", ReplyText.of(balancer.connect().pipeline(commands.split(";"))));
  }

  private static String words(int count) {
    return IntStream.range(0, count).mapToObj(i -> "e" + i).collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          BLPOP q 0 | LPUSH q a;DEL q | :1;:0 | [q, a]
          BRPOP p q 0;BRPOP q 0 | LPUSH q a;LPUSH q b;LPUSH q c;LLEN q | :1;:1;:1;:1 | [q, a];[q, b]
          BLMPOP 0 1 q LEFT COUNT 5 | RPUSH q a b;RPUSH q c;LPOP q | :2;:1;c | [q, [a, b]]
          BLMOVE q r LEFT LEFT 0;BRPOPLPUSH r s 0;BLPOP s 0 | LPUSH q a;DEL q r s | :1;:0 | a;a;[s, a]
          BRPOPLPUSH q r 0;BRPOPLPUSH r q 0 | RPUSH q a;LLEN q;LLEN r | :1;:1;:0 | a;a
          BZPOPMIN z 0;BZPOPMAX z 0 | ZADD z 2 b;ZADD z 1 a;ZCARD z | :1;:1;:0 | [z, b, 2];[z, a, 1]
          BZMPOP 0 1 z MIN | ZADD z 1 a;UNLINK z | :1;:0 | [z, [[a, 1]]]
          XREAD BLOCK 0 STREAMS s $;XREAD BLOCK 0 STREAMS s 1 | XADD s 1 f a;DEL s | 1-0;:1 | [[s, [[1-0, [f, a]]]]];blocked
          BLPOP q 0 | MULTI;LPUSH q a;LPUSH q b;EXEC;DEL q | +OK;+QUEUED;+QUEUED;[:1, :2];:1 | [q, b]
          BLPOP q 0 | MULTI;LPUSH q a;DEL q;EXEC | +OK;+QUEUED;+QUEUED;[:1, :1] | blocked
          BLPOP q 0 | EVAL "return redis.call('LPUSH', 'q', 'a')" 0;DEL q | :1;:0 | [q, a]
          BLPOP q 0 | LPUSH p a;RENAME p q;SET q text | :1;+OK;+OK | [q, a]
          BLPOP q 0 | SET q text;DEL q;LPUSH q a;DEL q | +OK;:1;:1;:0 | [q, a]
          BLMOVE q r LEFT LEFT 0;BLPOP q 0 | SET r text;LPUSH q a;DEL q | +OK;:1;:0 | -WRONGTYPE Operation against a key holding the wrong kind of value;[q, a]
          """)
  void aPipelineCannotTakeBackWhatItHasPushed(
      String waiters, String commands, String expected, String served) {
    List<Client> clients = blocked(Stream.of(waiters.split(";")));

    assertThat(pipeline(commands)).isEqualTo(expected);
    assertThat(replies(clients)).isEqualTo(served);
    assertThat(balancer.engine.isIdle()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 400, 2_000})
  void aPipelineDoesNotOvertakeAPopThatIsNotBlockedYet(int delayMillis) {
    redis.groups.rollCallDelay = Duration.ofMillis(delayMillis);
    Client waiter = balancer.connect();
    waiter.send("BLPOP q 0");
    redis.advance(Duration.ofMillis(1));
    redis.groups.rollCallDelay = Duration.ZERO;
    assertThat(waiter.blocked).isFalse();

    assertThat(pipeline("LPUSH q a;DEL q")).isEqualTo(":1;:0");
    assertThat(replies(List.of(waiter))).isEqualTo("[q, a]");
  }

  @Test
  void aPipelineStillFollowsAPopWhenALaterPopIsGone() {
    redis.groups.rollCallDelay = Duration.ofMillis(400);
    Client waiter = balancer.connect();
    Client leaving = balancer.connect();
    Client pusher = balancer.connect();
    waiter.send("BLPOP q 0");
    leaving.send("BLPOP q 0");
    redis.advance(Duration.ofMillis(1));
    redis.groups.rollCallDelay = Duration.ZERO;
    pusher.send("LPUSH q a");
    pusher.send("DEL q");
    redis.advance(Duration.ofMillis(1));

    leaving.session.close();
    redis.advance(Duration.ofSeconds(1));

    assertThat(replies(List.of(waiter))).isEqualTo("[q, a]");
  }

  @Test
  void aPushDoesNotWaitForTheDeadGroupOfAPopThatIsNotBlockedYet() {
    String healthy = redis.groups.keyIn(1, "q");
    redis.groups.set(2, Trouble.DOWN);
    balancer.connect().send("BLPOP %s %s 0".formatted(healthy, redis.groups.keyIn(2, "q")));
    redis.advance(Duration.ZERO);
    long start = redis.now();

    assertThat(pipeline("LPUSH " + healthy + " a")).isEqualTo(":1");
    assertThat(redis.now() - start).isLessThan(1_000);
  }

  @Test
  void eachConsumerGroupGetsAnEntryThatIsDeletedAtOnce() {
    pipeline("XGROUP CREATE s g $ MKSTREAM;XGROUP CREATE s h $");
    List<Client> readers =
        blocked(
            Stream.of("g a", "g b", "h c")
                .map("XREADGROUP GROUP %s BLOCK 0 STREAMS s >"::formatted));

    pipeline("XADD s 1 f a;XDEL s 1");
    assertThat(replies(readers)).isEqualTo("[[s, [[1-0, [f, a]]]]];blocked;[[s, [[1-0, [f, a]]]]]");

    pipeline("DEL s;XGROUP CREATE s g $ MKSTREAM");
    assertThat(replies(readers)).startsWith("blocked;-NOGROUP");
  }

  @Test
  void aWaiterIsServedWhileItRunsForAnotherReason() {
    for (int steps = 0; steps < 30; steps++) {
      List<Client> waiter = blocked(Stream.of("BLPOP q 0"));
      redis.groups.holdEvents(true);
      redis.addBalancer().connect().run("LPUSH q gone");
      redis.groups.delete("redis/0/q");
      redis.groups.holdEvents(false);
      redis.loop.runSome(steps);

      assertThat(pipeline("LPUSH q a;DEL q")).as("after %d steps", steps).isEqualTo(":1;:0");
      assertThat(replies(waiter)).isEqualTo("[q, a]");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          BLPOP q 0 | RPUSH q a | [q, a]
          BZPOPMIN q 0 | ZADD q 1 a | [q, a, 1]
          XREAD BLOCK 0 STREAMS q 0 | XADD q 1 f a | [[q, [[1-0, [f, a]]]]]
          """)
  void aWaiterThatJoinsABatchWithAnOlderReadStillGetsItsElement(
      String wait, String push, String reply) {
    String read = "EVAL_RO \"return redis.call('EXISTS', KEYS[1])\" 1 q";
    Client pusher = redis.addBalancer().connect();
    List<Client> waiter = blocked(Stream.of(wait));
    for (int i = 0; i < 3; i++) {
      pipeline(read); // The script is then cached, so that its batch reads nothing else.
      redis.advance(Duration.ofMillis(5));
    }
    List<Runnable> heldRuns = new ArrayList<>();
    balancer.scripts = heldRuns::add;
    balancer.connect().send(read);
    redis.advance(Duration.ofMillis(5));

    pusher.run(push);
    redis.advance(Duration.ofMillis(50));
    balancer.scripts = redis.loop;
    heldRuns.forEach(redis.loop::execute);

    assertThat(heldRuns).hasSize(1);
    assertThat(replies(waiter)).isEqualTo(reply);
  }

  @Test
  void aWaiterGetsAnotherBalancersElementBeforeALocalPop() {
    List<Client> waiter = blocked(Stream.of("BLPOP q 0"));
    redis.groups.holdEvents(true);
    redis.addBalancer().connect().run("RPUSH q a b");

    assertThat(pipeline("LPOP q")).isEqualTo("b");
    assertThat(replies(waiter)).isEqualTo("[q, a]");
  }

  @Test
  void moreWaitersThanFitOneBatchAreServedInOrder() {
    List<Client> line = blocked(Stream.generate(() -> "BLPOP q 0").limit(2_300));

    assertThat(pipeline("RPUSH q " + words(2_200) + ";DEL q")).isEqualTo(":2200;:0");
    assertThat(replies(line).split(";"))
        .containsExactlyElementsOf(
            IntStream.range(0, 2_300)
                .mapToObj(i -> i < 2_200 ? "[q, e" + i + "]" : "blocked")
                .toList());
  }

  @Test
  void theWaitersOfALargeCommandPrecedeTheNextOne() {
    redis.largeJobs = new LargeJobOptions(3, 2);
    balancer = redis.addBalancer();
    List<Client> line = blocked(Stream.generate(() -> "BLPOP q 0").limit(5));

    assertThat(pipeline("MULTI;MSET a 1 b 2 c 3 d 4;RPUSH q " + words(5) + ";EXEC;DEL q"))
        .endsWith(";:0");
    assertThat(replies(line)).isEqualTo("[q, e0];[q, e1];[q, e2];[q, e3];[q, e4]");
  }

  @Test
  void aClosedConnectionTakesNothing() {
    for (int steps = 0; steps < 12; steps++) {
      List<Client> line = blocked(Stream.of("BLPOP q 0", "BLPOP q 0"));
      line.getFirst().session.close();
      redis.loop.runSome(steps);

      assertThat(pipeline("LPUSH q a;DEL q")).isEqualTo(":1;:0");
      assertThat(replies(line)).isEqualTo("blocked;[q, a]");
    }
  }

  @Test
  void manyPushesShareABatchWithTheirPops() {
    List<Client> line = blocked(Stream.generate(() -> "BRPOP p q 0").limit(60));
    int batches = balancer.batches;

    pipeline("LPUSH q job;".repeat(50));

    assertThat(balancer.batches - batches).isEqualTo(1);
    assertThat(line.stream().filter(client -> client.blocked)).hasSize(10);
  }

  @ParameterizedTest
  @CsvSource({
    "DOWN, BLPOP %s %s 0",
    "COMMANDS_DELAYED, BLPOP %s %s 0",
    "DOWN, BRPOPLPUSH %2$s %1$s 0"
  })
  void aGroupThatOnlyWaitersNeedDelaysAPushByLessThanASecond(Trouble trouble, String wait) {
    String dead = redis.groups.keyIn(1, "dead");
    String live = redis.groups.keyIn(2, "live");
    blocked(Stream.generate(() -> wait.formatted(dead, live)).limit(50));
    redis.groups.set(1, trouble);
    long start = redis.now();

    assertThat(pipeline("RPUSH " + live + " a b c d")).isEqualTo(":4");
    assertThat(redis.now() - start).isLessThan(1_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DOWN", "COMMANDS_DELAYED"})
  void aWaiterBehindThoseOfADeadGroupKeepsItsTurn(Trouble trouble) {
    String dead = redis.groups.keyIn(1, "dead");
    String live = redis.groups.keyIn(2, "live");
    blocked(Stream.generate(() -> "BLPOP %s %s 0".formatted(dead, live)).limit(20));
    List<Client> healthy = blocked(Stream.of("BLPOP " + live + " 0"));
    redis.groups.set(1, trouble);
    long start = redis.now();

    assertThat(pipeline("RPUSH " + live + " a;DEL " + live)).isEqualTo(":1;:0");
    assertThat(redis.now() - start).isLessThan(1_000);
    assertThat(replies(healthy)).isEqualTo("[" + live + ", a]");
  }

  @ParameterizedTest
  @CsvSource({"false, BLPOP %s %s 0", "true, BLPOP %s %s 0", "false, BRPOPLPUSH %2$s %1$s 0"})
  void aWaiterKeepsItsTurnWhileAnotherOfItsKeysIsLocked(boolean byLargeJob, String wait) {
    redis.largeJobs = new LargeJobOptions(4, 2);
    balancer = redis.addBalancer();
    String locked = redis.groups.keyIn(1, "locked");
    String queue = redis.groups.keyIn(2, "queue");
    List<Client> line = blocked(Stream.of(wait.formatted(locked, queue), "BLPOP " + queue + " 0"));
    Runnable unlock = byLargeJob ? lockByLargeJob(locked) : redis.groups.lock(1, locked);
    Client pusher = balancer.connect();
    Client thief = balancer.connect();

    pusher.send("RPUSH " + queue + " a", "DEL " + queue);
    redis.advance(Duration.ofSeconds(1));
    thief.send("LPOP " + queue);
    assertThat(pipeline("INCR " + redis.groups.keyIn(2, "bystander"))).isEqualTo(":1");
    redis.advance(Duration.ofSeconds(1));
    unlock.run();

    assertThat(ReplyText.of(pusher.await())).containsExactly(":1", ":0");
    assertThat(ReplyText.of(thief.await())).containsExactly("nil");
    assertThat(replies(line)).matches("(a|\\[.*, a]);blocked");
  }

  @Test
  void aLockThatNeverEndsDelaysAPushOnlyUntilItsWaiterHasFailed() {
    String locked = redis.groups.keyIn(1, "locked");
    String queue = redis.groups.keyIn(2, "queue");
    blocked(Stream.generate(() -> "BLPOP " + locked + " " + queue + " 0").limit(50));
    redis.groups.lock(1, locked);
    long start = redis.now();

    assertThat(pipeline("RPUSH " + queue + " a")).isEqualTo(":1");
    assertThat(redis.now() - start).isLessThan(20_000);
  }

  private Runnable lockByLargeJob(String key) {
    List<Runnable> held = new ArrayList<>();
    balancer.locking = held::add;
    balancer.connect().send("MULTI", "EXISTS " + key, "MSET " + words(10), "EXEC");
    redis.advance(MOMENT);
    assertThat(held).hasSize(1);
    return () -> {
      balancer.locking = redis.loop;
      held.forEach(redis.loop::execute);
    };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theReaderOfAConsumerGroupLearnsOfAFlushBeforeTheSweep(boolean isLocal) {
    pipeline("MSET " + words(6_000));
    List<String> streams = IntStream.range(0, 8).mapToObj(i -> "jobs" + i).toList();
    streams.forEach(stream -> pipeline("XGROUP CREATE " + stream + " g $ MKSTREAM"));
    List<Client> readers =
        blocked(streams.stream().map("XREADGROUP GROUP g me BLOCK 0 STREAMS %s >"::formatted));

    (isLocal ? balancer : redis.addBalancer()).connect().run("FLUSHDB");
    redis.loop.advance(MOMENT);

    assertThat(readers)
        .allSatisfy(reader ->
            assertThat(ReplyText.of(reader.take()))
                .singleElement()
                .asString()
                .startsWith("-NOGROUP"));
  }
}
