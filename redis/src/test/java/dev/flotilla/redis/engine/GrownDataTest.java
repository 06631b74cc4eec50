package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaUsage;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands whose data has outgrown one ordinary transaction. */
class GrownDataTest {
  private static final String CLEAR =
      """
      local cursor, count = '0', 0
      repeat
        local page = redis.call('SCAN', cursor)
        cursor = page[1]
        for _, key in ipairs(page[2]) do count = count + redis.call('DEL', key) end
      until cursor == '0'
      return count\
      """;

  private final RedisFixture redis = new RedisFixture();

  private static List<ByteString> command(
      String start, int from, int to, IntFunction<String> words) {
    return Stream.concat(Stream.of(start), IntStream.range(from, to).mapToObj(words))
        .flatMap(some -> Arrays.stream(some.split(" ")))
        .map(ByteString::copyFromUtf8)
        .toList();
  }

  private void fill(String start, int count, IntFunction<String> words) {
    for (int from = 0; from < count; from += 500) {
      assertThat(redis.run(command(start, from, Math.min(count, from + 500), words)))
          .isNotInstanceOf(Reply.Failure.class);
    }
  }

  private static String job(int number) {
    return number + "j".repeat(600);
  }

  private Client withMemory(int mebibytes) {
    redis.heapBytes = 2L * mebibytes << 20; // a job may use half of the heap
    redis.largeJobs = new LargeJobOptions(Integer.MAX_VALUE, 500);
    return redis.addBalancer().connect();
  }

  @AfterEach
  void nothingIsLeftBehind() {
    assertThat(redis.groups.lockedKeys()).isZero();
    assertThat(redis.run("FLUSHALL")).isEqualTo(Reply.OK);
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void aScriptMovesAllDueJobsAndLeavesTheOthers() {
    fill("ZADD later", 12_000, i -> (i < 9_000 ? "1 " : "9 ") + job(i));
    String promote =
        """
        local due = redis.call('ZRANGE', KEYS[1], 0, 5, 'BYSCORE')
        for _, job in ipairs(due) do redis.call('RPUSH', KEYS[2], job) end
        return redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, 5)\
        """;

    assertThat(redis.call("EVAL", promote, "2", "later", "ready")).isEqualTo(Reply.integer(9_000));

    Client other = redis.addBalancer().connect();
    assertThat(other.run("LRANGE ready 0 -1")).isEqualTo(jobs(0, 9_000));
    assertThat(other.run("ZRANGE later 0 -1")).isEqualTo(jobs(9_000, 12_000));
    assertThat(other.run("ZSCORE later " + job(7))).isEqualTo(Reply.NULL);
  }

  private static Reply jobs(int from, int to) {
    return Reply.bulks(
        IntStream.range(from, to)
            .mapToObj(GrownDataTest::job)
            .sorted()
            .map(ByteString::copyFromUtf8)
            .toList());
  }

  @Test
  void aCollectionBeyondTheMemoryLimitIsCopiedAndRenamed() {
    fill("ZADD built", 5_000, i -> "1 " + job(i));
    redis.run("EXPIRE built 100");
    Client client = withMemory(1);

    assertThat(client.pipeline("COPY built spare", "RENAME built live", "MOVE spare 1"))
        .containsExactly(Reply.ONE, Reply.OK, Reply.ONE);

    assertThat(
            redis.pipeline(
                "EXISTS built spare",
                "TTL live",
                "ZRANGE live 0 -1",
                "SELECT 1",
                "ZRANGE spare 0 -1"))
        .containsExactly(Reply.ZERO, Reply.integer(100), jobs(0, 5_000), Reply.OK, jobs(0, 5_000));
  }

  @Test
  void twentyThousandKeysAreWrittenReadAndDeletedAtOnce() {
    assertThat(redis.run(command("MSET", 0, 20_000, i -> "k" + i + " " + i))).isEqualTo(Reply.OK);
    assertThat(redis.run(command("MGET", 0, 20_000, i -> "k" + i)))
        .isEqualTo(Reply.bulks(command("0", 1, 20_000, Integer::toString)));
    assertThat(redis.run(command("DEL", 1, 20_005, i -> "k" + i))).isEqualTo(Reply.integer(19_999));
    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.ONE);
  }

  @Test
  void aScriptThatScansAndDeletesLocksManyKeysInEachStep() {
    fill("MSET", 18_000, i -> "k" + i + " v");
    redis.groups.recording = true;

    assertThat(redis.call("EVAL", CLEAR, "0")).isEqualTo(Reply.integer(18_000));
    assertThat(redis.groups.commands.size()).isLessThan(500);
  }

  @Test
  void aScriptThatScansLocksTheKeysOfASlotTogether() {
    fill("MSET", 18_000, i -> "k" + i + "{" + i % 1_000 + "} v");
    redis.groups.recording = true;

    assertThat(redis.call("EVAL", CLEAR, "0")).isEqualTo(Reply.integer(18_000));

    long slotsLockedInAllSteps =
        redis.groups.commands.stream()
            .mapToLong(step ->
                step.getLargeStep().getOpsList().stream()
                    .filter(op -> op.hasCheck())
                    .map(op -> Slots.of(op.getCheck().getKey()))
                    .distinct()
                    .count())
            .sum();
    assertThat(slotsLockedInAllSteps)
        .as("1,000 tags; locking in scan order would give up to 18,000")
        .isBetween(900L, 5_000L);
  }

  @Test
  void aScriptThatScansDoesNotStartOverForEachPage() {
    fill("MSET", 14_000, i -> "k" + i + " v");
    RedisFixture.Balancer balancer = redis.addBalancer();

    assertThat(balancer.connect().call("EVAL", CLEAR, "0")).isEqualTo(Reply.integer(14_000));
    assertThat(balancer.runs)
        .as("runs of the script; one for each page would give 18")
        .isLessThanOrEqualTo(9);
  }

  @Test
  void aLongListIsSearchedInBoundedMemory() {
    String job = "j".repeat(100_000);
    redis.run("RPUSH waiting cancelled");
    for (int i = 0; i < 700; i++) {
      redis.call("RPUSH", "waiting", job);
    }
    redis.run("RPUSH waiting cancelled");

    assertThat(withMemory(2).run("LREM waiting 0 cancelled")).isEqualTo(Reply.integer(2));
    assertThat(redis.run("LLEN waiting")).isEqualTo(Reply.integer(700));
  }

  @Test
  void aJobOverTheMemoryLimitHasNoEffectAndSuggestsALargerHeap() {
    String script = "for i = 1, 20 do redis.call('RPUSH', KEYS[1], string.rep('x', 500000)) end";

    Reply reply = withMemory(6).call("EVAL", script, "1", "list");

    assertThat(((Reply.Failure) reply).text().toStringUtf8()).contains("limit of 6 MiB", "-Xmx");
    assertThat(redis.run("EXISTS list")).isEqualTo(Reply.ZERO);
  }

  @Test
  void aCopyMustFitTheRoomOfItsQuota() {
    fill("RPUSH list", 10_000, GrownDataTest::job);
    redis.largeJobs =
        redis.largeJobs.withQuotaUsage(
            () -> Map.of(ByteString.copyFromUtf8("redis/0/"), new QuotaUsage(1L << 20, 0)));
    Client client = redis.addBalancer().connect();

    assertThat(ReplyText.of(client.run("COPY list copy"))).contains("OOM");
    assertThat(client.pipeline("RENAME list last", "COPY last copy DB 1"))
        .containsExactly(Reply.OK, Reply.ONE);
  }

  @Test
  void aScriptThatNeedsEachValueToGoOnLocksManyKeysInEachStep() {
    redis.pipeline(
        IntStream.range(0, 3_000)
            .mapToObj(i -> "HSET job:" + i + " at " + i + " data " + "x".repeat(40))
            .toArray(String[]::new));
    fill("RPUSH wait", 3_000, Integer::toString);
    redis.heapBytes = 128 << 20;
    redis.largeJobs = new LargeJobOptions(1_000, 500);
    redis.groups.recording = true;
    String clean =
        """
        local count = 0
        for at, id in ipairs(redis.call('LRANGE', KEYS[1], 0, -1)) do
          local job = 'job:' .. id
          if redis.call('EXISTS', job .. ':lock') == 0 and redis.call('HGET', job, 'at') + 0 < 2500 then
            redis.call('LSET', KEYS[1], at - 1, 'gone')
            count = count + redis.call('DEL', job, job .. ':logs')
          end
        end
        return count\
        """;

    assertThat(redis.addBalancer().connect().call("EVAL", clean, "1", "wait"))
        .isEqualTo(Reply.integer(2_500));
    assertThat(redis.groups.commands.size()).isLessThan(100);
    assertThat(redis.run("DBSIZE")).isEqualTo(Reply.integer(501));
  }

  @ParameterizedTest
  @ValueSource(strings = {"COPY later copy", "ZUNIONSTORE copy 1 later"})
  void aLargeCopyFinishesWhileAnotherBalancerKeepsWritingItsSource(String command) {
    fill("ZADD later", 5_000, i -> "1 " + job(i));
    redis.groups.roundTrip = Duration.ofMillis(2);
    Client client = redis.addBalancer().connect();
    int added = 0;

    client.send(command);
    while (client.session.pendingCount() > 0 && added < 1_000) {
      assertThat(redis.run("ZADD later 2 new" + added++)).isEqualTo(Reply.ONE);
    }

    assertThat(client.take()).singleElement().isInstanceOf(Reply.Int.class);
    assertThat(redis.run("ZCOUNT copy 1 1")).isEqualTo(Reply.integer(5_000));
    assertThat(redis.run("ZCOUNT later 2 2")).isEqualTo(Reply.integer(added));
  }
}
