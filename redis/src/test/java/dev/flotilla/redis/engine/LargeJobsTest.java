package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests large transactions with concurrent clients and faults. The threshold is lowered so that any
 * job (a command, MULTI block or script) with three records counts as large.
 */
class LargeJobsTest {
  private final RedisFixture redis = new RedisFixture();
  private final RedisFixture.Balancer balancer = addBalancer();
  private final Client large = balancer.connect();
  private final String a = redis.groups.keyIn(1, "a");
  private final String b = redis.groups.keyIn(2, "b");
  private final String c = redis.groups.keyIn(3, "c");

  private RedisFixture.Balancer addBalancer() {
    redis.heapBytes = 128 << 20;
    redis.largeJobs = new LargeJobOptions(2, 2);
    return redis.addBalancer();
  }

  private String setAll(String value) {
    return String.join(" ", "MSET", a, value, b, value, c, value);
  }

  private void assertAll(String value) {
    assertThat(redis.call("MGET", a, b, c))
        .isEqualTo(Reply.bulks(Collections.nCopies(3, ByteString.copyFromUtf8(value))));
  }

  @AfterEach
  void nothingIsLeftBehind() {
    assertThat(redis.groups.lockedKeys()).isZero();
    assertThat(redis.run("FLUSHALL")).isEqualTo(Reply.OK);
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void randomEditsAndCopiesGiveTheRepliesOfOrdinaryTransactions() {
    Client ordinary = new RedisFixture().connect();
    Random random = new Random(1);
    List<String> forms =
        List.of(
            "RPUSH @ # # # # #",
            "LPUSH @ # # #",
            "RPUSH @ # # # #",
            "LPOP @ 4",
            "LTRIM @ 1 -4",
            "LSET @ 3 #",
            "RENAME @ @",
            "COPY @ @ REPLACE",
            "LMOVE @ @ LEFT RIGHT",
            "LRANGE @ 0 -1",
            "EXPIRE @ 1000",
            "PERSIST @",
            "DEL @",
            "SORT @ ALPHA STORE @");
    for (int round = 0; round < 300; round++) {
      List<String> lines = new ArrayList<>(List.of("MULTI"));
      for (int i = random.nextInt(7); i >= 0; i--) {
        lines.add(
            Pattern.compile("[@#]")
                .matcher(forms.get(random.nextInt(forms.size())))
                .replaceAll(hole ->
                    hole.group().equals("@")
                        ? "k" + random.nextInt(3)
                        : random.nextInt() + "x".repeat(700)));
      }
      lines.add("EXEC");
      String[] multi = lines.toArray(String[]::new);
      assertThat(large.pipeline(multi)).isEqualTo(ordinary.pipeline(multi));
      String read = "LRANGE k" + round % 3 + " 0 -1";
      assertThat(redis.run(read)).isEqualTo(ordinary.run(read));
    }
  }

  @Test
  void aJobsLocksBlockWritersButNotReaders() {
    redis.run(setAll("old"));
    Runnable unlock = redis.groups.lock(3, c);
    large.send(setAll("new"));
    redis.advance(Duration.ofMillis(200));
    Client writer = redis.connect();

    assertThat(redis.call("GET", a)).isEqualTo(Reply.bulk("old"));
    writer.send("APPEND " + b + " er");
    redis.advance(Duration.ofSeconds(8));
    assertThat(writer.take()).isEmpty();

    unlock.run();
    assertThat(large.await()).containsExactly(Reply.OK);
    writer.await();
    assertThat(redis.call("GET", b)).isEqualTo(Reply.bulk("newer"));
  }

  @Test
  void aKeyDoesNotExpireForTheJobThatHasLockedIt() {
    redis.run("SET " + a + " kept PX 500");
    Runnable unlock = redis.groups.lock(3, c);
    large.send("MULTI", "PERSIST " + a, "SET " + b + " 1", "SET " + c + " 1", "EXEC");
    redis.advance(Duration.ofSeconds(1));
    unlock.run();

    assertThat(large.await().getLast()).isEqualTo(Reply.array(Reply.ONE, Reply.OK, Reply.OK));
    assertThat(redis.call("GET", a)).isEqualTo(Reply.bulk("kept"));
  }

  @Test
  void twoJobsThatLockInOppositeOrdersBothFinish() {
    Client other = addBalancer().connect();
    redis.groups.roundTrip = Duration.ofMillis(1);

    large.send("MULTI", "INCR " + a, setAll("5"), "EXEC");
    other.send("MULTI", "INCR " + c, setAll("5"), "EXEC");

    assertThat(List.of(large.await().getLast(), other.await().getLast()))
        .containsExactlyInAnyOrder(
            Reply.array(Reply.ONE, Reply.OK), Reply.array(Reply.integer(6), Reply.OK));
  }

  @Test
  void aJobOutlivesItsConnectionAndLostAnswers() {
    redis.groups.set(2, Trouble.ANSWERS_LOST);
    large.send(setAll("new"));
    redis.advance(Duration.ofSeconds(4));
    large.session.close();

    redis.groups.set(2, Trouble.NONE);
    redis.advance(Duration.ofSeconds(10));

    assertAll("new");
  }

  @Test
  void aFullDiskRefusesAJobsWritesButNotItsDeletes() {
    redis.run(setAll("old"));
    redis.groups.set(2, Trouble.DISK_FULL);

    assertThat(((Reply.Failure) large.run(setAll("new"))).text().toStringUtf8()).startsWith("OOM");
    assertAll("old");
    assertThat(large.call("DEL", a, b, c)).isEqualTo(Reply.integer(3));
    redis.groups.set(2, Trouble.NONE);
  }

  @Test
  void aFullQuotaRefusesACopyButNotARename() {
    redis.run("RPUSH list" + (" " + "x".repeat(1_500)).repeat(8));
    redis.groups.setQuota("redis/0/", 60_000);

    assertThat(large.run("RENAME list last")).isEqualTo(Reply.OK);
    redis.advance(Duration.ofSeconds(2));
    assertThat(((Reply.Failure) large.run("COPY last copy")).text().toStringUtf8())
        .startsWith("OOM");
  }

  @Test
  void aJobsMessagesAndPushesReachWaitingClients() {
    Client subscriber = redis.connect();
    Client worker = redis.connect();
    subscriber.run("SUBSCRIBE news");
    worker.send("BLPOP jobs 0");
    redis.advance(Duration.ofMillis(100));

    large.pipeline("MULTI", setAll("new"), "RPUSH jobs one", "PUBLISH news done", "EXEC");
    redis.advance(Duration.ofMillis(100));

    assertThat(subscriber.take()).hasSize(1);
    assertThat(worker.await()).containsExactly(Reply.array(Reply.bulk("jobs"), Reply.bulk("one")));
  }

  @Test
  void dbsizeAndKeysWaitOnlyForAJobInTheSameDatabase() {
    redis.groups.roundTrip = Duration.ofMillis(1);
    Client same = redis.connect();
    Client other = redis.connect();
    other.run("SELECT 1");
    redis.groups.recording = true;
    large.send(
        "MSET "
            + IntStream.range(0, 600)
                .mapToObj(i -> "k" + i + " v")
                .collect(Collectors.joining(" ")));
    redis.loop.runUntil(() -> redis.groups.commands.stream().anyMatch(Command::hasCommit));

    assertThat(other.pipeline("DBSIZE", "KEYS *")).containsExactly(Reply.ZERO, Reply.EMPTY_ARRAY);
    assertThat(redis.groups.lockedKeys()).isPositive();
    assertThat(same.run("DBSIZE")).isEqualTo(Reply.integer(600));
    large.await();
  }

  @Test
  void aJobsLocksDoNotResurrectExpiredKeys() {
    // More keys are due than the sweep removes before the job locks the last ones.
    redis.pipeline(
        IntStream.range(0, 6_000)
            .mapToObj(i -> "SET k" + i + " v PX " + (1_000 + i))
            .toArray(String[]::new));
    redis.loop.advance(Duration.ofSeconds(10));

    assertThat(
            large.pipeline("MULTI", "PERSIST k5999", "INCR k5998", "INCR k5997", "EXEC").getLast())
        .isEqualTo(Reply.array(Reply.ZERO, Reply.ONE, Reply.ONE));
  }

  @Test
  void aBlockedJobDoesNotDelayOtherKeysInItsLane() {
    Runnable unlock = redis.groups.lock(3, c);
    Client neighbour = balancer.connect();
    large.send(setAll("new"), "INCR shared");
    redis.advance(Duration.ofMillis(10));

    neighbour.send("INCR shared");
    redis.advance(Duration.ofMillis(10));
    List<Reply> meanwhile = neighbour.take();
    unlock.run();

    assertThat(large.await()).containsExactly(Reply.OK, Reply.integer(2));
    assertThat(meanwhile).containsExactly(Reply.ONE);
  }

  private String setThreeKeysIn(int group, String value) {
    return Stream.of("x", "y", "z")
        .map(name -> redis.groups.keyIn(group, name) + " " + value)
        .collect(Collectors.joining(" ", "MSET ", ""));
  }

  @Test
  void aJobForADeadGroupFailsWithoutDelayingOtherJobs() {
    Client neighbour = balancer.connect();
    redis.groups.set(2, Trouble.DOWN);
    large.send(setAll("new"));
    redis.advance(Duration.ofMillis(10));

    neighbour.send(setThreeKeysIn(1, "new"));
    redis.advance(Duration.ofMillis(100));
    assertThat(neighbour.take()).containsExactly(Reply.OK);

    redis.advance(Duration.ofSeconds(20));
    assertThat(ReplyText.of(large.take().getFirst())).contains("TRYAGAIN");
    redis.groups.set(2, Trouble.NONE);
  }

  @Test
  void aJobThatWaitsForAFailoverIsNotOvertakenOnItsKeysOrConnection() {
    Client neighbour = balancer.connect();
    redis.groups.set(2, Trouble.DOWN);
    large.send(setAll("first"));
    redis.advance(Duration.ofMillis(10));
    large.send(setThreeKeysIn(3, "second"));
    neighbour.send(setThreeKeysIn(1, "second") + " " + a + " second");

    redis.advance(Duration.ofSeconds(8));
    assertThat(redis.call("EXISTS", redis.groups.keyIn(3, "x"))).isEqualTo(Reply.ZERO);
    redis.groups.set(2, Trouble.NONE);

    assertThat(large.await()).containsExactly(Reply.OK, Reply.OK);
    assertThat(neighbour.await()).containsExactly(Reply.OK);
    assertThat(redis.call("GET", a)).isEqualTo(Reply.bulk("second"));
  }

  @Test
  void aJobThatIsStuckStopsRenewingItsLease() {
    List<Runnable> held = new ArrayList<>();
    balancer.lengthy = held::add;
    large.send(setAll("new"));
    redis.advance(Duration.ofMinutes(6));
    redis.groups.recording = true;
    redis.advance(Duration.ofSeconds(10));
    assertThat(redis.groups.commands).noneMatch(Command::hasLargeStep);

    held.forEach(redis.loop::execute);

    assertThat(ReplyText.of(large.await().getFirst())).contains("TRYAGAIN", "no progress");
    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.ZERO);
  }

  @Test
  void aJobGivesUpOnAKeyThatStaysLocked() {
    Runnable unlock = redis.groups.lock(3, c);
    large.send(setAll("new"));

    redis.advance(Duration.ofSeconds(65));

    assertThat(ReplyText.of(large.take().getFirst())).contains("TRYAGAIN", "stayed locked");
    unlock.run();
  }
}
