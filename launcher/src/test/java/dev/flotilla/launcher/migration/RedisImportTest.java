package dev.flotilla.launcher.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import dev.flotilla.transfer.resp.FieldExpiryReader;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisTls;
import dev.flotilla.transfer.resp.RespKey;
import dev.flotilla.transfer.resp.RespTarget;
import dev.flotilla.transfer.resp.RespWriter;
import dev.flotilla.transfer.resp.TargetClock;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** {@code import --redis} from a real Redis. */
@Tag("slow")
@Timeout(240)
final class RedisImportTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static Path clusterFile;
  private static int port;

  private RedisProcess redis;
  private RespSocket source;
  private RespSocket target;

  @BeforeAll
  static void startCluster() throws IOException, InterruptedException {
    assumeTrue(StartScript.isOnPath("redis-server"), "redis-server is not installed");
    ClusterBuilder builder = ClusterBuilder.in(temp).nodes(1).group("g1", "n1").redisPort();
    var config = builder.write();
    clusterFile = builder.file();
    port = config.balancer().redis().listen().port();
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
  }

  @AfterAll
  static void stopCluster() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void startRedis() throws IOException {
    redis = new RedisProcess(temp, FreePorts.base(), "--databases", "20");
    source = redis.connect();
    target = new RespSocket(new Socket(), port);
    awaitHere("FLUSHALL", "+OK");
  }

  @AfterEach
  void stopRedis() throws IOException {
    redis.close();
    source.close();
    target.close();
  }

  private void awaitHere(String command, String reply) {
    Awaitility.await().atMost(PATIENCE).until(() -> target.call(command), reply::equals);
  }

  private void write(String... commands) throws IOException {
    for (String command : commands) {
      assertThat(source.call(command)).doesNotStartWith("-");
    }
  }

  private void script(String text) throws IOException {
    assertThat(source.write(RespSocket.command("EVAL", text, "0")).read()).doesNotStartWith("-");
  }

  private void assertSame(String... commands) throws IOException {
    for (String command : commands) {
      assertThat(target.call(command)).as(command).isEqualTo(source.call(command));
    }
  }

  private static CommandRun copy(int exitCode, String url, String... options) {
    List<String> words = new ArrayList<>(List.of("import", "--redis", url));
    words.addAll(List.of("--cluster", clusterFile.toString()));
    words.addAll(List.of(options));
    CommandRun run = new CommandRun();
    assertThat(run.run(words.toArray(String[]::new)))
        .as(() -> run.out() + run.err())
        .isEqualTo(exitCode);
    return run;
  }

  @Test
  void everyTypeArrivesWithItsExpiryAndItsBytes() throws IOException {
    write(
        "SET \u00ff\r\n \u0000\u00fe EX 1000",
        "SET empty ",
        "ZADD scores -inf low 0.1 \u00ff inf high 1e300 far",
        "XADD log 5-1 a \u00ff a 2",
        "XADD log 7-0 b 3",
        "XDEL log 7-0",
        "XADD drained MAXLEN 0 9-9 a b");
    script(
        """
        for i = 1, 2500 do
          redis.call('rpush', 'list', i % 7 .. '\\255')
          redis.call('sadd', 'set', 'm' .. i)
          redis.call('hset', 'hash', 'f' .. i, i)
          redis.call('zadd', 'ranks', i % 50, 'm' .. i)
          redis.call('xadd', 'events', '1-' .. i, 'n', i)
        end
        for i = 1, 500 do redis.call('set', 'key' .. i, i) end
        for i = 1, 20 do redis.call('rpush', 'wide', string.rep(i % 10, 1000000)) end
        """);
    write("EXPIRE hash 2000", "SELECT 3", "SET other 3", "SELECT 0");

    CommandRun run = copy(ExitCode.DONE, redis.url(), "--once");

    assertThat(run.outLines()).contains("512 keys copied", "Equal: 512 keys compared.");
    assertSame(
        "DBSIZE", "GET \u00ff\r\n", "GET empty", "GET key500", "TTL key500", "LRANGE list 0 -1");
    assertSame("SCARD set", "SISMEMBER set m2500", "HLEN hash", "HMGET hash f1 f2500");
    // Redis 7.0 prints the same scores with more digits.
    assertThat(target.call("ZRANGE scores 0 -1 WITHSCORES"))
        .isEqualTo("*8 $3 low $4 -inf $1 \u00ff $3 0.1 $3 far $6 1e+300 $4 high $3 inf");
    assertSame("ZRANGE ranks 0 -1 WITHSCORES", "LLEN wide");
    assertSame("XRANGE events - +", "XRANGE log - +", "TYPE drained", "LINDEX wide 19");
    assertSame("XADD log 7-* c 4", "XADD drained 9-* c 4");
    assertThat(target.call("TTL hash")).matches(":(1[789]\\d\\d|200\\d)");
    assertThat(target.call("TTL \u00ff\r\n")).matches(":([789]\\d\\d|100\\d)");
    assertSame("SELECT 3", "GET other");
  }

  @Test
  void groupsArriveWithPendingEntriesThatAreGoneAndSurviveAnExport() throws IOException {
    script("for i = 1, 2500 do redis.call('xadd', 'jobs', i .. '-1', 'n', i) end");
    write(
        "XGROUP CREATE jobs \u00ff 0",
        "XGROUP CREATE jobs late $",
        "XGROUP CREATE unused workers 0 MKSTREAM",
        "XGROUP CREATECONSUMER jobs late quiet",
        "XREADGROUP GROUP \u00ff ann COUNT 1200 STREAMS jobs >",
        "XREADGROUP GROUP \u00ff \u00fe COUNT 1000 STREAMS jobs >",
        "XCLAIM jobs late bob 0 70-1 FORCE IDLE 900000 RETRYCOUNT 7",
        "XTRIM jobs MINID 50",
        "XDEL jobs 2000-1");
    String[] views = {
      "XPENDING jobs \u00ff", "XPENDING jobs late", "XRANGE jobs - +", "XINFO GROUPS unused"
    };

    assertThat(copy(ExitCode.DONE, redis.url(), "--once").out()).contains("Equal: 2 keys");

    assertSame(views);
    assertThat(target.call("XPENDING jobs late IDLE 900000 - + 9")).matches(".* bob :9\\d{5} :7");
    assertThat(target.call("XINFO STREAM jobs")).contains("entries-added :2500");
    write("XACK jobs \u00ff 1500-1");
    assertThat(copy(ExitCode.DONE, redis.url(), "--once", "--overwrite").out()).contains("Equal");
    assertSame(views);

    String full = target.call("XINFO STREAM jobs FULL COUNT 0");
    CommandRun export = new CommandRun();
    assertThat(export.run("export", "--cluster", clusterFile.toString())).isZero();
    Path file = Files.writeString(temp.resolve("groups.jsonl"), export.out());
    awaitHere("FLUSHALL", "+OK");
    assertThat(new CommandRun().run("import", file.toString(), "--cluster", clusterFile.toString()))
        .isZero();
    assertThat(target.call("XINFO STREAM jobs FULL COUNT 0")).isEqualTo(full);
    assertSame(views);
  }

  @Test
  void largeValuesAreCopied() throws IOException {
    write("SETRANGE huge 9000000 x");
    script("redis.call('rpush', 'tail', 1, string.rep('x', 4500000), 2)");

    assertThat(copy(ExitCode.DONE, redis.url(), "--once").out()).contains("Equal");

    assertSame("STRLEN huge", "BITCOUNT huge", "LLEN tail");
  }

  @Test
  void whatCannotBeCopiedIsNamedAndLeavesNoPart() throws IOException {
    write("SET fine 1", "SET " + "k".repeat(5000) + " 1");
    write("XADD jobs 1-1 a b", "XGROUP CREATE jobs " + "g".repeat(5000) + " 0");
    write("SELECT 17", "SET far 1", "SELECT 0");
    script(
        """
        for i = 1, 1500 do redis.call('sadd', 'tail', i) end
        redis.call('sadd', 'tail', string.rep('x', 4500000))
        redis.call('zadd', 'huge', 1, string.rep('x', 5000000))
        """);

    CommandRun run = copy(ExitCode.FAILED, redis.url(), "--once");

    assertThat(run.out()).contains("Not equal: 1 keys match, 5 not copied.");
    assertThat(run.err())
        .contains(
            "not copied: huge in database 0: ERR a field or member exceeds the fixed limit",
            "not copied: tail in database 0: ERR a field or member exceeds the fixed limit",
            "not copied: jobs in database 0: ERR the name of a group",
            "not copied: far in database 17: this cluster has the databases 0 to 15",
            "not copied: kkkk");
    assertThat(target.call("EXISTS huge tail jobs")).isEqualTo(":0");
    assertSame("GET fine");
  }

  @Test
  void keysOfThisClusterAreReplacedOrDeletedOnlyOnRequest() throws IOException {
    write("RPUSH a*:both new", "SET ab:outside 1");
    target.call("MSET a*:both old a*:ours 1 ab:ours 1");

    assertThat(copy(ExitCode.FAILED, redis.url(), "--once").err())
        .contains("has keys in database 0 already");
    assertThat(target.call("GET a*:both")).isEqualTo("$3 old");

    assertThat(copy(ExitCode.DONE, redis.url(), "--once", "--prefix=a*", "--overwrite").err())
        .contains("1 keys are only in this cluster");
    assertSame("LRANGE a*:both 0 -1");

    assertThat(
            copy(ExitCode.DONE, redis.url(), "--once", "--prefix=a*", "--prune", "-o=json").out())
        .contains("\"deleted\":1", "\"equal\":true");
    assertSame("LRANGE a*:both 0 -1");
    assertThat(target.call("KEYS *")).isEqualTo("*2 $7 a*:both $7 ab:ours");
  }

  @Test
  void changesFollowThroughLostConnectionsUntilTheOperatorStops() throws Exception {
    assertThat(copy(ExitCode.FAILED, redis.url()).err()).contains("notify-keyspace-events");
    write("CONFIG SET notify-keyspace-events EA", "MSET gone 1 old 2 silent 3", "RPUSH jobs a b");
    write("ACL SETUSER ann on >secret ~* &* +@read +info +select +psubscribe +ping");
    String url = redis.url().replace("//", "//ann:secret@");
    RedisImport command = CommandLine.populateCommand(new RedisImport(), "--redis", url);
    FlotillaRedisPort into = new FlotillaRedisPort("redis://127.0.0.1:" + port, () -> null, null);
    StopSignals signals = new StopSignals();
    CommandRun run = new CommandRun();
    FutureTask<Integer> copy =
        new FutureTask<>(
            () -> command.run(new CopyOptions(), into, run.terminal, false, () -> signals));
    Thread.ofPlatform().daemon().start(copy);
    try {
      Awaitility.await().atMost(PATIENCE).until(() -> run.out().contains("Changes follow"));
      write("DEL gone", "RENAME old new", "LPOP jobs", "RPUSH jobs c");
      awaitHere("LRANGE jobs 0 -1", "*2 $1 b $1 c");
      awaitHere("MGET gone old new", "*3 $-1 $-1 $1 2");

      write("MULTI", "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE normal", "SET missed 1", "EXEC");
      awaitHere("GET missed", "$1 1");
      write("SET later 1");
      awaitHere("GET later", "$1 1");

      // With notifications off, only the final comparison can find these changes.
      write("CONFIG SET notify-keyspace-events ", "EXPIRE silent 1000", "LSET jobs 0 c");
      write("LSET jobs 1 b");
    } finally {
      signals.stop("Ctrl-C");
    }
    assertThat(copy.get()).as(run::err).isZero();
    assertThat(run.out()).contains("Equal: 5 keys compared, 2 copied again.");
    assertThat(run.err()).contains("Notifications were lost", "trying again");
    assertSame("LRANGE jobs 0 -1");
    assertThat(target.call("TTL silent")).isNotEqualTo(":-1");
  }

  @Test
  void aUserWhoMayOnlyReadSufficesOverTlsAndNoPasswordIsShown() throws IOException {
    Path folder = Files.createDirectory(temp.resolve("secure"));
    ClusterBuilder other = ClusterBuilder.in(folder).nodes(1).group("g1", "n1").tls(true);
    other.write();
    assertThat(new CommandRun().run("cert", "create", "--cluster", "" + other.file(), "balancer"))
        .isZero();
    String own = folder.resolve("tls/balancer").toString();
    Path authority = folder.resolve("tls/ca.crt");
    int secure = FreePorts.base();
    write(
        "CONFIG SET tls-cert-file %1$s.crt tls-key-file %1$s.key tls-auth-clients no tls-port %2$d"
            .formatted(own, secure),
        "ACL SETUSER ann on >s3cret@ ~* +@read +info +select",
        "SET zero 0",
        "SELECT 2",
        "SET two 2");
    String url = "rediss://%s@127.0.0.1:" + secure + "/2";
    String trust = "--redis-ca=" + authority;

    assertThat(copy(ExitCode.FAILED, url.formatted("ann:s3cret%40"), "--once").err())
        .contains("--redis-ca")
        .doesNotContain("s3cret");
    assertThat(copy(ExitCode.FAILED, url.formatted("ann:s3cret"), "--once", trust).err())
        .contains("refused the login (WRONGPASS)")
        .doesNotContain("s3cret");
    copy(ExitCode.DONE, url.formatted("ann:s3cret%40"), "--once", trust);
    Path password = Files.writeString(folder.resolve("password"), "s3cret@\n");
    copy(
        ExitCode.DONE,
        url.formatted("ann"),
        "--once",
        "--prune",
        trust,
        "--redis-password-file=" + password);

    assertThat(target.call("DBSIZE")).isEqualTo(":0");
    assertSame("SELECT 2", "GET two");

    String login = url.formatted("ann:s3cret%40");
    String otherName = "--redis-tls-name=cache.example";
    assertThat(copy(ExitCode.FAILED, login, "--once", trust, otherName).err())
        .contains("--redis-any-name")
        .doesNotContain("use rediss://");
    copy(ExitCode.DONE, login, "--once", "--prune", trust, otherName, "--redis-any-name");
    copy(ExitCode.USAGE, login, "--once", "--prune", "--redis-any-name");
    copy(ExitCode.DONE, login, "--once", "--prune", "--redis-insecure");
  }

  @Test
  void aMasterOfAClusterIsCopiedOnRequestAndPrunesOnlyItsSlots() throws IOException {
    int base = FreePorts.base();
    try (RedisProcess master =
            new RedisProcess(
                temp,
                base,
                "--cluster-enabled",
                "yes",
                "--cluster-port",
                "" + (base + 1),
                "--cluster-require-full-coverage",
                "no");
        RespSocket node = master.connect()) {
      for (String key : List.of("foo", "bar", "{bar}x", "{}bar", "}{a}{b}", "{open")) {
        assertThat(node.call("CLUSTER KEYSLOT " + key))
            .isEqualTo(":" + Slots.of(ByteString.copyFromUtf8(key)));
      }
      node.call("CLUSTER ADDSLOTSRANGE 0 8000");
      Awaitility.await().atMost(PATIENCE).until(() -> node.call("SET bar 1"), "+OK"::equals);
      target.call("MSET foo another {bar}x stale");

      assertThat(copy(ExitCode.FAILED, master.url(), "--once").err())
          .contains("8,001 of its 16,384 slots", "--redis-shard");
      copy(ExitCode.DONE, master.url(), "--once", "--redis-shard", "--prune");

      assertThat(target.call("KEYS *")).isEqualTo("*2 $3 bar $3 foo");
    }
  }

  @Test
  void aStreamThatGrowsWhileItIsReadIsCopiedAsItWas() throws Exception {
    script("for i = 1, 150 do redis.call('xadd', 'events', '1-' .. i, 'n', i) end");
    try (RedisLink from =
            new RedisLink(RedisAddress.parse("", redis.url()), RedisTls.DEFAULT, 100);
        RedisLink into =
            new RedisLink(
                RedisAddress.parse("", "redis://127.0.0.1:" + port), RedisTls.DEFAULT, 100)) {
      TargetClock clock = new TargetClock(Reply.NULL, () -> 0, 1);
      List<RespKey> keys =
          RespKey.open(from, RedisLink.command("events"), clock, FieldExpiryReader.IGNORED);
      write("XADD events 2-0 n late");
      assertThat(RespTarget.copy(0, keys, new RespWriter(into, 100, clock))).isEmpty();
    }
    assertThat(target.call("XLEN events")).isEqualTo(":150");
  }

  @Test
  void swappedAddressesWriteNothing() throws IOException {
    write("SET precious 1");
    String ours = "redis://127.0.0.1:" + port;

    assertThat(copy(ExitCode.FAILED, ours, "--once", "--prune", "--to", redis.url()).err())
        .contains("is not a Redis port of Flotilla");
    assertThat(copy(ExitCode.FAILED, ours, "--once", "--prune").err()).contains("flotilla export");

    assertThat(source.call("GET precious")).isEqualTo("$1 1");
  }
}
