package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The groups sweep only when a test advances the time, so flushed records stay until then. */
class AtomicFlushTest {
  private static final int KEYS = 600;
  private static final Reply ZERO = Reply.integer(0);

  private final RedisFixture redis = new RedisFixture();
  private final MemoryGroups groups = redis.groups;

  @BeforeEach
  void fill() {
    redis.call("EVAL", "for i = 1, ARGV[1] do redis.call('SET', i, 1) end", "0", "" + KEYS);
    redis.advance(Duration.ofSeconds(1));
  }

  private static String textOf(Reply reply) {
    return ((Reply.Failure) reply).text().toStringUtf8();
  }

  @Test
  void flushedKeysAreInvisibleToOtherBalancersBeforeTheyAreSwept() {
    Client other = redis.addBalancer().connect();
    String all =
        IntStream.rangeClosed(1, KEYS).mapToObj(i -> " " + i).collect(Collectors.joining());
    assertThat(other.run("EXISTS" + all)).isEqualTo(Reply.integer(KEYS));

    assertThat(redis.run("FLUSHDB")).isEqualTo(Reply.OK);

    assertThat(groups.storedKeys("redis/0/")).isGreaterThan(KEYS / 2);
    assertThat(other.pipeline("EXISTS" + all, "DBSIZE", "KEYS *", "RANDOMKEY"))
        .containsExactly(ZERO, ZERO, Reply.array(), Reply.NULL);
    assertThat(other.pipeline("INCR 7", "DBSIZE", "KEYS *"))
        .containsExactly(Reply.integer(1), Reply.integer(1), Reply.array(Reply.bulk("7")));
  }

  @Test
  void aFullDiskIsFlushedAndKeepsNoPage() {
    redis.call(
        "EVAL", "for i = 1, 500 do redis.call('RPUSH', 'list', ARGV[1]) end", "0", "x".repeat(200));
    redis.connect().pipeline("SELECT 1", "SET other 1");
    assertThat(redis.storedParts()).isPositive();
    groups.set(1, Trouble.DISK_FULL);

    assertThat(redis.run("FLUSHDB")).isEqualTo(Reply.OK);

    assertThat(redis.storedParts()).isZero();
    assertThat(groups.storedKeys("redis/0/")).isZero();
    assertThat(groups.storedKeys("redis/1/")).isEqualTo(1);
    assertThat(groups.lockedKeys()).isZero();
  }

  @Test
  void aGroupThatIsDownFailsTheFlushBeforeAnyLock() {
    groups.set(2, Trouble.DOWN);
    groups.recording = true;

    assertThat(textOf(redis.run("FLUSHALL"))).startsWith("TRYAGAIN");
    assertThat(groups.commands).isEmpty();
  }

  @Test
  void aBalancerThatDoesNotKnowEveryGroupFlushesNone() {
    RedisFixture.Balancer outdated = redis.addBalancer();
    List<Integer> owners =
        outdated.router.slots().owners().stream().map(id -> Math.min(id, 2)).toList();
    outdated.router.learn(SlotTable.ofOwners(owners, 1));

    assertThat(textOf(outdated.connect().run("FLUSHDB"))).startsWith("TRYAGAIN");
    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(KEYS));
  }

  @Test
  void aLostAnswerBeforeTheCommitLeavesAllKeys() {
    groups.set(2, Trouble.ANSWERS_LOST);
    assertThat(textOf(redis.run("FLUSHALL"))).startsWith("TRYAGAIN");

    groups.set(2, Trouble.NONE);
    assertThat(groups.lockedKeys()).isZero();
    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(KEYS));
  }

  @Test
  void aLostAnswerToTheCommitMakesTheOutcomeUnknown() {
    Client client = redis.connect();
    groups.roundTrip = Duration.ofMillis(1);
    groups.recording = true;
    client.send("FLUSHALL");
    redis.loop.runUntil(() -> groups.commands.size() == MemoryGroups.COUNT);
    IntStream.rangeClosed(1, MemoryGroups.COUNT)
        .forEach(id -> groups.set(id, Trouble.ANSWERS_LOST));

    assertThat(textOf(client.await().getFirst())).startsWith("TIMEOUT");
    assertThat(groups.commands).noneMatch(Command::hasResolve);
  }

  @Test
  void aFlushThatWaitsForAnOldLockLetsOtherClientsWrite() {
    Runnable unlock = groups.lock(1, groups.keyIn(1, "locked"));
    Client client = redis.connect();
    client.send("FLUSHDB");
    redis.advance(Duration.ofSeconds(5));

    assertThat(redis.run("SET meanwhile 1")).isEqualTo(Reply.OK);
    assertThat(client.take()).isEmpty();
    unlock.run();
    assertThat(client.await()).containsExactly(Reply.OK);
    assertThat(redis.run("DBSIZE")).isEqualTo(ZERO);
  }

  /** Queues large transactions at a new balancer, each of which holds its locks for seconds. */
  private Client sendSlowTransactions(String tag, int keys, int count) {
    groups.roundTrip = Duration.ofMillis(50);
    redis.largeJobs = new LargeJobOptions(4, 1);
    Client writer = redis.addBalancer().connect();
    String pairs =
        IntStream.range(0, keys)
            .mapToObj(i -> " {" + tag + "}" + i + " 1")
            .collect(Collectors.joining());
    IntStream.range(0, count).forEach(_ -> writer.send("MSET" + pairs));
    return writer;
  }

  @Test
  void overlappingLargeTransactionsOfOtherBalancersDoNotStarveAFlush() {
    List<Client> writers =
        List.of(
            sendSlowTransactions("a", 23, 20),
            sendSlowTransactions("b", 31, 20),
            sendSlowTransactions("c", 41, 20));
    redis.advance(Duration.ofSeconds(2));
    Client client = redis.connect();

    client.send("FLUSHDB");
    redis.advance(Duration.ofSeconds(15));

    assertThat(client.take()).containsExactly(Reply.OK);
    redis.advance(Duration.ofMinutes(4));
    writers.forEach(writer -> assertThat(writer.take()).hasSize(20).containsOnly(Reply.OK));
  }

  @Test
  void aFlushThatKeepsWaitingDoesNotStopLargeTransactions() {
    var _ = groups.lock(1, groups.keyIn(1, "locked"));
    Client client = redis.connect();
    client.send("FLUSHDB");
    Client writer = sendSlowTransactions("a", 10, 3);

    redis.advance(Duration.ofSeconds(30));

    assertThat(client.take()).isEmpty();
    assertThat(writer.take()).hasSize(3).containsOnly(Reply.OK);
  }
}
