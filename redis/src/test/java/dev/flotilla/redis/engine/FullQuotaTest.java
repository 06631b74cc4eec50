package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.QuotaUsage;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under a full quota, each command, MULTI or script is accepted or rejected individually. */
final class FullQuotaTest {
  private static final String PREFIX = "redis/0/";
  private static final Reply OOM =
      Reply.error("OOM command not allowed when the quota on 'redis/0/' is full");
  private static final String CONTENT =
      ";KEYS *;LRANGE list 0 -1;LLEN long;HGETALL hash;GET text;STRLEN large;XLEN stream";

  private final RedisFixture redis = filled();

  FullQuotaTest() {
    redis.groups.setQuota(PREFIX, 60_000);
  }

  private static RedisFixture filled() {
    RedisFixture redis = new RedisFixture();
    redis.pipeline(
        "RPUSH list a b c",
        "RPUSH long " + ("e".repeat(100) + " ").repeat(300),
        "HSET hash a 1 b 2",
        "ZADD zset 1 a 2 b",
        "XADD stream 1 a 1",
        "XADD stream 2 a 1",
        "XGROUP CREATE stream workers 0",
        "SET large " + "v".repeat(40_000),
        "SET text 11 EX 100");
    return redis;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LPOP list;RPOP long 100;HDEL hash a;DEL text",
        "BLMOVE long active LEFT RIGHT 1",
        "LSET long 150 short",
        "SET text 22;INCR text;HSET hash a 9;ZADD zset 5 a",
        "MSET large 1 text 1234",
        "EXPIRE long 10;PERSIST text",
        "RENAME hash a-longer-name",
        "RENAME long a-longer-name",
        "RENAME large a-longer-name",
        "RENAME stream a-longer-name",
        "MULTI;DEL large;SET new 1;RPUSH long d;EXEC",
        "MULTI;ZPOPMIN zset 2;COPY large result;EXEC",
        "XREADGROUP GROUP workers ann STREAMS stream >;MULTI;XACK stream workers 1;COPY large result;EXEC",
        "EVAL \"for i = 1, 150 do redis.call('rpoplpush', 'long', 'long') end\" 0",
        "XREADGROUP GROUP workers ann STREAMS stream >;XCLAIM stream workers bob 0 1;XACK stream workers 1",
        "XREADGROUP GROUP workers ann STREAMS stream >;XAUTOCLAIM stream workers bob 0 0;"
            + "MULTI;XACK stream workers 1;XDEL stream 1;EXEC",
        "MULTI;LPOP list;HSET job result done;EXEC",
        "EVAL \"redis.call('incr', 'id') redis.call('lpop', 'list')\" 0",
        "MULTI;SET check 1700000000000 PX 30000;LRANGE list 0 -1;SADD suspects a b c;EXEC",
        "MULTI;SET check 1700000000000 PX 30000;LRANGE absent 0 -1;EXEC",
        "RPOPLPUSH list active;MULTI;SET lock token PX 30000;ZREM zset c;HSET hash began 1;EXEC",
        "MULTI;DEL text;RPOP list;LPUSH list d;COPY large trace;EXEC",
        "HEXPIRE hash 100 FIELDS 1 a",
        "PUBLISH news 1;EVAL 'return 1' 0",
        "SELECT 1;RPUSH list d;SELECT 0"
      })
  void commandsThatBarelyGrowUsageSucceedOnAFullOrOverfullQuota(String lines) {
    assertWorks(redis, lines);
    assertWorks(overfull(), lines);
  }

  private static RedisFixture overfull() {
    return overfill(filled());
  }

  private static RedisFixture overfill(RedisFixture redis) {
    redis.groups.setQuota(
        QuotaRule.newBuilder()
            .setPrefix(ByteString.copyFromUtf8(PREFIX))
            .setExactSizes(true)
            .setFullMillis(60_000)
            .setOverfull(true));
    return redis;
  }

  private static void assertWorks(RedisFixture redis, String lines) {
    String[] commands = (lines + CONTENT).split(";");

    assertThat(redis.pipeline(commands))
        .doesNotHaveAnyElementsOfTypes(Reply.Failure.class)
        .isEqualTo(filled().pipeline(commands));
    assertThat(redis.balancer().refusedForQuota).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET new 1",
        "SET text 123",
        "MSET text 1 new 1",
        "APPEND large v",
        "RPUSH list d",
        "RPUSH long d",
        "COPY list other",
        "SADD q:stalled 1",
        "MULTI;SET q:stalled-check 1 PX 30000;SADD other 1;EXEC",
        "SET session 1 PX 30000",
        "MULTI;LLEN list;SADD other 1;EXEC",
        "MULTI;SET unique 1 PX 30000;LLEN list;RPUSH list d;EXEC",
        "MULTI;SET unique 1 PX 30000;ZADD zset 3 c;HSET job data 1;EXEC",
        "MULTI;SET unique 1 PX 30000;LLEN list;XADD stream * a 1;EXEC",
        "MULTI;SET unique 1 PX 30000;LLEN list;SET new 1;EXEC",
        "XADD stream MAXLEN 2 3 a longer",
        "MULTI;EXPIRE list 5;HDEL hash absent;DEL absent;RPUSH list d;EXEC",
        "MULTI;SELECT 1;SET other 1;SELECT 0;SET new 1;EXEC",
        "MULTI;SCRIPT LOAD 'return 1';SET new 1;EXEC",
        "EVAL \"redis.pcall('set', 'new', 1) return 1\" 0"
      })
  void commandsThatGrowUsageAreRefusedWithOomAndHaveNoEffect(String lines) {
    assertThat(redis.pipeline(lines.split(";")).getLast()).isEqualTo(OOM);

    String[] reads = ("TTL list" + CONTENT + ";SELECT 1;KEYS *").split(";");
    assertThat(redis.pipeline(reads)).isEqualTo(filled().pipeline(reads));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MULTI;SET upload data;LPUSH list d;LTRIM list 0 2;EXEC",
        "MULTI;RPOP list;LPUSH list d;SET upload data;EXEC",
        "MULTI;RPOPLPUSH list list;SET upload data;EXEC",
        "MULTI;ZADD zset 3 c;ZREMRANGEBYRANK zset 0 0;SET upload data;EXEC",
        "MULTI;XADD stream 3 a longer;XTRIM stream MAXLEN 2;EXEC",
        "MULTI;DEL text;SET text longer;EXEC",
        "MULTI;DEL hash;COPY large upload;EXEC",
        "MULTI;SET temporary data;RENAME temporary upload;EXEC",
        "EVAL \"redis.call('set', 'upload', 1) redis.call('sadd', 's', 1) redis.call('spop', 's')\" 0",
        "SELECT 1;RPUSH other a;MULTI;LPOP other;SELECT 0;SET upload data;EXEC",
        "MULTI;SET q:stalled-check 1;SADD q:stalled 1;DEL text;EXEC",
        "SELECT 1;SET upload data;MOVE upload 0"
      })
  void aWriteWithAnIncidentalRemovalPassesAFullQuotaButNotAnOverfullOne(String lines) {
    assertWorks(redis, lines);

    RedisFixture overfull = overfull();
    assertThat(overfull.pipeline(lines.split(";")).getLast()).isEqualTo(OOM);
    String[] reads = ("SELECT 0" + CONTENT).split(";");
    assertThat(overfull.pipeline(reads)).isEqualTo(filled().pipeline(reads));
  }

  /** Runs the lines once for each number, which replaces {@code #}. Returns all replies. */
  private static List<Reply> repeat(RedisFixture redis, int times, String lines) {
    return IntStream.rangeClosed(1, times)
        .mapToObj(i -> redis.pipeline(lines.replace("#", "" + i).split(";")))
        .flatMap(List::stream)
        .toList();
  }

  /** Overfills the quota, and reports usage that is {@code room} bytes below its ceiling. */
  private RedisFixture.Client connectBelowCeiling(long room) {
    overfill(redis);
    long limit = 1L << 30;
    long ballast = 10 * limit - room - redis.groups.quotaBytes();
    redis.largeJobs =
        redis.largeJobs.withQuotaUsage(() ->
            Map.of(
                ByteString.copyFromUtf8(PREFIX),
                new QuotaUsage(limit, ballast + redis.groups.quotaBytes())));
    return redis.addBalancer().connect();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MULTI;RPOPLPUSH list b;SET x# data;EXEC;MULTI;RPOPLPUSH b list;SET y# data;EXEC",
        "MULTI;RPOPLPUSH list b;SET x# data;EXEC;RPOPLPUSH b c;RPOPLPUSH c list",
        "MULTI;RPOPLPUSH list b;COPY long x#;EXEC;RPOPLPUSH b list",
        "MULTI;RPOPLPUSH list b;COPY large x#;EXPIRE x# 1000;EXEC;RPOPLPUSH b list",
        "MULTI;RPOPLPUSH list b;SET lock 1 EX 30;EXEC;MULTI;DEL lock;RPOPLPUSH b list;COPY long x#;EXEC",
        "MULTI;SET x# 1 EX 30;LLEN list;EXEC"
      })
  void stepsThatRepeatForEverStopAtTheCeiling(String lines) {
    RedisFixture.Client worker = connectBelowCeiling(100);

    for (int i = 1; i <= 30; i++) {
      worker.pipeline(lines.replace("#", "" + i).split(";"));
    }

    assertThat(redis.run("EXISTS x1")).isEqualTo(Reply.ONE);
    assertThat(redis.run("EXISTS x20 y20 x30 y30")).isEqualTo(Reply.ZERO);
  }

  @Test
  void deletingResultsAtTheCeilingLetsWorkersGoOn() {
    RedisFixture.Client worker = connectBelowCeiling(0);
    String[] finish = {"MULTI", "RPOPLPUSH list done", "SET result data", "EXEC"};
    assertThat(worker.pipeline(finish)).endsWith(OOM);

    assertThat(worker.run("DEL large")).isEqualTo(Reply.ONE);

    assertThat(worker.pipeline(finish)).doesNotContain(OOM);
  }

  /** The groups' own count is the oracle. Key names are equally long, because renames may grow. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void noRandomTransactionAddsBytesAtTheCeiling(long seed) {
    String[] commands =
        ("RPOPLPUSH l# l#;RPOPLPUSH long l#;RPOPLPUSH l# long;RPUSH l# $;LPOP l#;LTRIM l# 0 3;"
                + "LRANGE l# 0 -1;ZADD z# # $;ZPOPMIN z#;SADD s# $;SPOP s#;HSET h# f# $;HDEL h# f#;"
                + "HEXPIRE h# 900 FIELDS 1 f#;SET k# 1 EX 900;DEL k#;APPEND v# $;RENAME v# v#;"
                + "XADD stream * a $;XREADGROUP GROUP workers c# COUNT 1 STREAMS stream >;"
                + "XAUTOCLAIM stream workers c# 0 0;XACK stream workers #;XTRIM stream MAXLEN 5")
            .split(";");
    Random random = new Random(seed);
    long ceiling = redis.groups.quotaBytes() + 3_000;
    RedisFixture.Client client = connectBelowCeiling(3_000);
    int atCeiling = 0;

    for (int i = 0; i < 300; i++) {
      List<String> lines = new ArrayList<>(List.of("MULTI", "EXEC"));
      for (int left = random.nextInt(1, 5); left > 0; left--) {
        lines.add(
            1,
            Pattern.compile("#")
                .matcher(commands[random.nextInt(commands.length)])
                .replaceAll(_ -> "" + random.nextInt(1, 4))
                .replace("$", "v".repeat(random.nextInt(1, 1_000))));
      }
      long before = redis.groups.quotaBytes();
      client.pipeline(lines.toArray(String[]::new));
      assertThat(redis.groups.quotaBytes())
          .as("%s", lines)
          .isLessThanOrEqualTo(before < ceiling ? ceiling + 10_000 : before);
      atCeiling += before < ceiling ? 0 : 1;
    }

    assertThat(atCeiling).isGreaterThan(50);
  }

  @Test
  void oneRetriedJobDoesNotStopItsQueue() {
    RedisFixture overfull = overfull();
    repeat(overfull, 2, "RPOPLPUSH long active;RPOPLPUSH active long");

    assertThat(repeat(overfull, 10, "MULTI;RPOPLPUSH long active;COPY large worker#;EXEC"))
        .doesNotContain(OOM);
    assertThat(overfull.run("COPY large more")).isEqualTo(OOM);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RPOPLPUSH long active;MULTI;RPOPLPUSH active done;COPY large result#;EXEC",
        "MULTI;RPOPLPUSH list active;SET lock token EX 30;INCR tries#;XADD events * a 1;EXEC;"
            + "MULTI;DEL lock;RPOPLPUSH active list;COPY long trace#;EXEC"
      })
  void workersTakeFinishAndRetryJobsUnderAnOverfullQuota(String lines) {
    assertThat(repeat(overfull(), 10, lines)).doesNotHaveAnyElementsOfTypes(Reply.Failure.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionsDeleteInAnotherGroupHelpsOnlyIfItFindsItsKey(boolean exists) {
    RedisFixture cluster = new RedisFixture();
    String added = cluster.groups.keyIn(1, "added");
    String deleted = cluster.groups.keyIn(2, "deleted");
    cluster.run(exists ? "SET " + deleted + " 1" : "PING");
    cluster.groups.setQuota(PREFIX, 60_000);
    Command.Builder put = Command.newBuilder();
    put.getPutBuilder()
        .setKey(ByteString.copyFromUtf8(PREFIX + added))
        .setValue(ByteString.copyFrom(new byte[100]));
    Command.Builder delete = Command.newBuilder();
    delete.getDeleteBuilder().setKey(ByteString.copyFromUtf8(PREFIX + deleted));

    var answer =
        cluster
            .balancer()
            .router
            .execute(new KvRequest.Txn(List.of(put.build(), delete.build())), CallOptions.DEFAULT);
    cluster.loop.runUntil(answer::isDone);

    assertThat(answer.join())
        .isInstanceOf(exists ? KvAnswer.Committed.class : KvAnswer.OpFailed.class);
  }

  @Test
  void acknowledgingAnEntryDoesNotPayForAddingOneToTheSameStream() {
    String lines =
        "XREADGROUP GROUP workers ann STREAMS stream >;MULTI;XACK stream workers #;XADD stream * a %s;EXEC"
            .formatted("v".repeat(200));

    assertThat(repeat(redis, 1, lines)).doesNotContain(OOM);
    assertThat(repeat(overfull(), 1, lines)).endsWith(OOM);
  }

  @Test
  void aLargeTransactionClearsAnOverfullQuota() {
    RedisFixture many = filled();
    many.call(
        "EVAL", "for i = 1, 2000 do redis.call('HSET', i, 'f', ARGV[1]) end", "0", "v".repeat(50));
    overfill(many);
    many.heapBytes = 128 << 20;
    many.largeJobs = new LargeJobOptions(1_000, 500);
    RedisFixture.Client client = many.addBalancer().connect();
    assertThat(client.pipeline("MULTI", "DEL text", "COPY large x", "EXEC")).endsWith(OOM);

    assertThat(client.pipeline("MULTI", "FLUSHDB", "SET new 1", "EXEC", "DBSIZE"))
        .endsWith(Reply.integer(1));
  }

  @Test
  void aLongStreamWithAGroupCannotGrow() {
    RedisFixture streams = new RedisFixture();
    streams.pipeline(
        Collections.nCopies(300, "XADD jobs * body " + "v".repeat(100)).toArray(String[]::new));
    streams.run("XGROUP CREATE jobs workers 0");
    streams.groups.setQuota(PREFIX, 60_000);

    assertThat(streams.run("XADD jobs * a 1")).isEqualTo(OOM);
  }

  @Test
  void aQueueDrainsInWholeBatchesWhileItsProducerIsRefused() {
    String[] commands = new String[100];
    Arrays.setAll(commands, i -> i % 2 == 0 ? "LPOP long" : "RPUSH long " + "n".repeat(10));
    int batches = redis.balancer().batches;

    assertThat(redis.pipeline(commands)).filteredOn(OOM::equals).hasSize(50);

    assertThat(redis.balancer().batches - batches).isLessThan(10);
    assertThat(redis.balancer().refusedForQuota).isEqualTo(50);
    assertThat(redis.run("LLEN long")).isEqualTo(Reply.integer(250));
  }

  @Test
  void writesSucceedASecondAfterTheQuotaIsLifted() {
    assertThat(redis.run("RPUSH list d")).isEqualTo(OOM);
    redis.groups.setQuota(PREFIX, 0);
    redis.advance(Duration.ofSeconds(1));

    assertThat(redis.run("RPUSH list d")).isEqualTo(Reply.integer(4));
  }

  @Test
  void aQuotaCountsWhatMemoryUsageDoes() {
    redis.run("LTRIM long 20 -1");
    long bytes =
        Stream.of("list", "long", "hash", "zset", "stream", "large", "text")
            .map(key -> (Reply.Int) redis.run("MEMORY USAGE " + key))
            .mapToLong(usage -> PREFIX.length() + usage.value())
            .sum();

    assertThat(redis.groups.quotaBytes()).isEqualTo(bytes);
  }
}
