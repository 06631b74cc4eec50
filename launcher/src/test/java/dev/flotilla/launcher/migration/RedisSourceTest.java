package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.exit.ExitCode.DONE;
import static dev.flotilla.launcher.exit.ExitCode.FAILED;
import static dev.flotilla.launcher.migration.RedisProxy.bulk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import dev.flotilla.transfer.resp.RedisAddress;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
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

/**
 * Tests that {@code import --redis} reports "Equal" and prunes keys only if the source is complete
 * and up to date.
 */
@Tag("slow")
@Timeout(240)
final class RedisSourceTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String LIBRARY =
      "#!lua name=billing\nredis.register_function('charge', function() return 1 end)";

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static int port;
  private static Path clusterFile;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private RedisProcess redis;
  private RedisProxy proxy;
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
    redis = start("--databases", "20", "--repl-diskless-sync-delay", "0");
    proxy = closed(new RedisProxy(redis));
    source = closed(redis.connect());
    target = closed(new RespSocket(new Socket(), port));
    Awaitility.await().atMost(PATIENCE).until(() -> target.call("FLUSHALL"), "+OK"::equals);
  }

  @AfterEach
  void stopAll() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private <T extends AutoCloseable> T closed(T afterTheTest) {
    opened.add(afterTheTest);
    return afterTheTest;
  }

  private RedisProcess start(String... settings) throws IOException {
    return closed(new RedisProcess(temp, FreePorts.base(), settings));
  }

  private static void write(RespSocket server, String... commands) throws IOException {
    for (String command : commands) {
      assertThat(server.call(command)).doesNotStartWith("-");
    }
  }

  private static CommandRun copy(int exitCode, String url, String... options) {
    List<String> words = new ArrayList<>(List.of("import", "--redis", url, "--once"));
    words.addAll(List.of("--to", "redis://127.0.0.1:" + port));
    words.addAll(List.of(options));
    CommandRun run = new CommandRun();
    assertThat(run.run(words.toArray(String[]::new)))
        .as(() -> run.out() + run.err())
        .isEqualTo(exitCode);
    assertThat(run.out().contains("Equal:")).as(run::out).isEqualTo(exitCode == DONE);
    return run;
  }

  private String here(int database) throws IOException {
    target.call("SELECT " + database);
    return target.call("KEYS *").replaceAll("[*$]\\d+ ?", "");
  }

  private void hideDatabases() {
    proxy.editInfo(info -> info.replaceAll("(?m)^db\\d+:.*\r\n", ""));
  }

  /** Runs the action on the key's second GET, which belongs to the first comparison pass. */
  private void afterComparing(String key, RedisProxy.Action action) {
    AtomicInteger reads = new AtomicInteger();
    proxy.on(
        "GET",
        (command, real) -> {
          if (command.get(1).equals(key) && reads.incrementAndGet() == 2) {
            action.run();
          }
          return real;
        });
  }

  @Test
  void databasesThatInfoDoesNotListAreScanned() throws IOException {
    write(source, "SET a 1", "SELECT 3", "SET b 2");
    write(target, "MSET a old stale 1");
    hideDatabases();

    assertThat(copy(DONE, proxy.url(), "--prune").out()).contains("2 keys compared, 1 deleted");
    assertThat(target.call("GET a")).isEqualTo("$1 1");
    assertThat(here(3)).isEqualTo("b");

    write(source, "SELECT 19", "SET far 1");
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("far in database 19");
  }

  @Test
  void anInfoWithOnlyTheFirstDatabaseHidesNoOther() throws IOException {
    write(source, "SET a 1", "SELECT 3", "SET b 2");
    proxy.editInfo(info -> info.replaceAll("(?m)^db3:.*\r\n", ""));

    copy(DONE, proxy.url());
    assertThat(here(3)).isEqualTo("b");
  }

  @Test
  void aServerThatIgnoresSelectHasOneDatabase() throws IOException {
    RedisProxy single = closed(new RedisProxy(start("--databases", "1")));
    single.on("SELECT", (_, _) -> Reply.OK);
    single.editInfo(info -> info.replaceAll("(?m)^db\\d+:.*\r\n", ""));
    try (RespSocket through =
        new RespSocket(new Socket(), RedisAddress.parse("", single.url()).port())) {
      write(through, "SET a 1");
    }

    assertThat(copy(DONE, single.url()).out()).contains("Equal: 1 keys compared.");
    assertThat(here(1)).isEmpty();
  }

  @Test
  void withoutSelectOnlyInfoCanTellThatOtherDatabasesAreEmpty() throws IOException {
    write(source, "SET a 1");
    proxy.refuse("SELECT");
    copy(DONE, proxy.url());

    write(source, "SELECT 3", "SET b 2");
    write(target, "SELECT 3", "SET b 2");
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("refused SELECT");
    hideDatabases();
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("refused SELECT", "/0");
    copy(DONE, proxy.url() + "/0", "--prune");
    proxy.refuse("INFO");
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("refused INFO");
    assertThat(here(3)).isEqualTo("b");
  }

  @Test
  void aScanThatShowsFewerKeysThanTheSourceCountsProvesNothing() throws IOException {
    write(source, "MSET a 1 b 2");
    write(target, "SET stale 1");
    proxy.on(
        "SCAN",
        (_, real) ->
            real.toString().contains("contents=\"a\"")
                ? Reply.array(List.of(bulk("0"), Reply.array(List.of(bulk("a")))))
                : real);

    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("SCAN showed 1 of");
    hideDatabases();
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("SCAN showed 1 of");
    assertThat(here(0)).isEqualTo("a stale");
  }

  @Test
  void aKeyThatTheUserMayNotAskAboutIsNotTakenAsPruned() throws IOException {
    write(source, "SET app:a 1", "ACL SETUSER ann on >secret ~app:* +@read +info +select");
    write(target, "SET stale 1");
    String url = redis.url().replace("//", "//ann:secret@");

    copy(DONE, url, "--overwrite");
    assertThat(copy(FAILED, url, "--prune").err()).contains("stale in database 0", "NOPERM");
    assertThat(here(0)).isEqualTo("app:a stale");
  }

  @Test
  void aSourceThatLoadsIsAwaited() throws IOException {
    write(source, "SET a 1");
    write(target, "SET a old");
    AtomicInteger asked = new AtomicInteger();
    proxy.editInfo(info ->
        asked.incrementAndGet() > 4
            ? info
            : info.replace("\nloading:0", "\nloading:1").replaceAll("(?m)^db0:.*\r\n", ""));

    assertThat(copy(DONE, proxy.url(), "--prune").err()).contains("is loading");
    assertThat(target.call("GET a")).isEqualTo("$1 1");
  }

  private RedisProcess replica() throws IOException {
    write(source, "CONFIG SET repl-ping-replica-period 1");
    RedisProcess replica = start("--replicaof", "127.0.0.1", "" + redis.port);
    awaitLink(replica, "up");
    return replica;
  }

  private static void awaitLink(RedisProcess replica, String state) throws IOException {
    try (RespSocket socket = replica.connect()) {
      Awaitility.await()
          .atMost(PATIENCE)
          .until(() -> socket.call("INFO").contains("master_link_status:" + state));
    }
  }

  @Test
  void aReplicaIsCopiedOnlyWhileItHasItsMaster() throws IOException {
    write(source, "SET a 1");
    RedisProcess replica = replica();
    copy(DONE, replica.url());

    write(target, "MSET a newer b 2");
    redis.close();
    awaitLink(replica, "down");
    assertThat(copy(FAILED, replica.url(), "--prune").err()).contains("REPLICAOF NO ONE");
    assertThat(target.call("MGET a b")).isEqualTo("*2 $5 newer $1 2");
  }

  @Test
  void aReplicaWhoseMasterIsSilentIsNotCurrentAlthoughItsLinkIsStillUp() throws IOException {
    write(source, "SET a 1");
    write(target, "SET b 2");
    AtomicInteger seconds = new AtomicInteger();
    proxy.editInfo(info ->
        info.replace(
            "role:master",
            "role:slave\r\nmaster_link_status:%s\r\nmaster_last_io_seconds_ago:%d"
                .formatted(seconds.incrementAndGet() < 12 ? "up" : "down", seconds.get())));

    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("its master");
    assertThat(here(0)).isEqualTo("a b");
  }

  @Test
  void aSourceThatComesBackEmptyTakesNoKeyWithIt() throws IOException {
    write(source, "MSET a 1 b 2");
    RedisProcess empty = start();
    afterComparing("a", () -> proxy.failOver(empty));

    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("restarted or failed over");
    assertThat(here(0)).isEqualTo("a b");
  }

  @Test
  void aSourceThatLosesItsKeysBeforeTheyAreCopiedIsNotEqual() throws IOException {
    write(source, "MSET a 1 b 2");
    RedisProcess empty = start();
    proxy.after("GET", "a", () -> proxy.failOver(empty));

    assertThat(copy(FAILED, proxy.url()).err()).contains("restarted or failed over");
  }

  @Test
  void aFailoverThatLosesNothingEndsEqual() throws IOException {
    write(source, "MSET a 1 b 2");
    RedisProcess successor = start();
    write(closed(successor.connect()), "MSET a 1 b 2 c 3");
    afterComparing("a", () -> proxy.failOver(successor));

    copy(DONE, proxy.url(), "--prune");
    assertThat(here(0)).isEqualTo("a b c");
  }

  @Test
  void databasesThatAreSwappedDuringTheComparisonAreComparedAgain() throws IOException {
    write(source, "SET a 1", "SELECT 1", "SET b 2");
    afterComparing("b", () -> write(source, "SWAPDB 0 1"));

    copy(DONE, proxy.url(), "--prune");
    assertThat(List.of(here(0), here(1))).containsExactly("b", "a");
  }

  @Test
  void aWriteBehindTheComparisonIsFoundAlsoWithAPrefix() throws IOException {
    write(source, "SET app:a 1");
    afterComparing("app:a", () -> write(source, "SET app:a 2"));

    copy(DONE, proxy.url(), "--prefix=app:");
    assertThat(target.call("GET app:a")).isEqualTo("$1 2");
  }

  @Test
  void aSourceThatIsStillWrittenIsEqualOnlyIfThatConcernsOtherKeys() throws IOException {
    write(source, "SET app:a 1");
    proxy.on(
        "GET",
        (command, real) -> {
          if (command.get(1).equals("app:a")) {
            write(source, "SET busy 1");
          }
          return real;
        });

    copy(DONE, proxy.url(), "--prefix=app:");
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("is still written");
  }

  @Test
  void aMasterWhoseSlotsMoveIsNotEqual() throws IOException {
    write(source, "SET a 1");
    write(target, "SET stale 1");
    proxy.editInfo(info -> info.replace("cluster_enabled:0", "cluster_enabled:1"));
    String nodes = "id 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-16383";
    proxy.on("CLUSTER", (_, _) -> bulk(nodes + " [5->-other]"));

    assertThat(copy(FAILED, proxy.url(), "--redis-shard", "--prune").err()).contains("slots");
    assertThat(here(0)).contains("stale");
  }

  @Test
  void aRestartWhileChangesFollowDeletesNothing() throws Exception {
    write(source, "CONFIG SET notify-keyspace-events EA", "MSET a 1 b 2");
    RedisImport command = CommandLine.populateCommand(new RedisImport(), "--redis", redis.url());
    CopyOptions prune = CommandLine.populateCommand(new CopyOptions(), "--prune");
    FlotillaRedisPort into = new FlotillaRedisPort("redis://127.0.0.1:" + port, () -> null, null);
    StopSignals signals = new StopSignals();
    CommandRun run = new CommandRun();
    FutureTask<Integer> copy =
        new FutureTask<>(() -> command.run(prune, into, run.terminal, false, () -> signals));
    Thread.ofPlatform().daemon().start(copy);
    try {
      Awaitility.await().atMost(PATIENCE).until(() -> run.out().contains("Changes follow"));
      redis.close();
      closed(new RedisProcess(temp, redis.port));
      Awaitility.await().atMost(PATIENCE).until(() -> run.err().contains("were lost"));
    } finally {
      signals.stop("Ctrl-C");
    }

    assertThat(copy.get()).as(run::out).isEqualTo(FAILED);
    assertThat(run.err()).contains("restarted or failed over");
    assertThat(here(0)).isEqualTo("a b");
  }

  @Test
  void eachHashWhoseFieldsExpireIsNamed() throws IOException {
    write(source, "HSET plain a 1", "HSET small a 1 soon 2", "HSET large soon 1");
    for (int i = 0; i < 600; i++) {
      write(source, "HSET large f%d 1".formatted(i));
    }
    proxy.editInfo(
        info -> info.replaceAll("(?m)^(db0:[^\r]*?)(,subexpiry=0)?\r", "$1,subexpiry=2\r"));
    proxy.on(
        "HTTL",
        (command, _) ->
            Reply.array(
                command.stream()
                    .skip(4)
                    .map(field -> Reply.integer(field.equals("soon") ? 60 : -1))
                    .toList()));

    assertThat(copy(FAILED, proxy.url()).err())
        .contains("small in database 0: its fields are copied, but", "large in database 0")
        .doesNotContain("plain");
    assertThat(target.call("HLEN large")).isEqualTo(":601");
    copy(DONE, proxy.url(), "--prune", "--prefix=plain");

    hideDatabases();
    assertThat(copy(FAILED, proxy.url(), "--prune").err()).contains("small in", "large in");
    proxy.refuse("HTTL");
    copy(DONE, proxy.url(), "--prune");
  }

  @Test
  void aHyperLogLogGoesOnCounting() throws IOException {
    write(source, "PFADD visitors ann bob");

    copy(DONE, redis.url());

    assertThat(target.call("PFADD visitors bob")).isEqualTo(":0");
    assertThat(target.call("PFADD visitors cleo")).isEqualTo(":1");
    assertThat(target.call("PFCOUNT visitors")).isEqualTo(":3");
  }

  @Test
  void functionsComeWithACopyOfAllKeysOrAreNamed() throws IOException {
    write(
        source, "SET app:a 1", "SET other 1", "ACL SETUSER ann on >secret ~* +@read +info +select");
    source.write(RespSocket.command("FUNCTION", "LOAD", LIBRARY)).read();
    write(target, "FUNCTION FLUSH");

    assertThat(copy(DONE, redis.url(), "--prefix=app:").err())
        .contains("warning: not copied: the library billing");
    assertThat(copy(FAILED, redis.url().replace("//", "//ann:secret@"), "--prune").err())
        .contains("1 functions", "FUNCTION LIST");

    write(target, "FLUSHALL");
    target.write(RespSocket.command("FUNCTION", "LOAD", LIBRARY.replace("1", "2"))).read();
    assertThat(copy(FAILED, redis.url() + "/0", "-o=json").out())
        .contains("the library billing: another one has that name", "\"equal\":false");
    copy(DONE, redis.url(), "--overwrite");
    assertThat(target.call("FCALL charge 0")).isEqualTo(":1");
  }

  @Test
  void aSearchIndexIsNamed() {
    proxy.on("FT._LIST", (_, _) -> Reply.array(List.of(bulk("products"))));

    assertThat(copy(FAILED, proxy.url()).err()).contains("not copied: the search index products");
  }

  @Test
  void aModulesTypeIsNamed() throws IOException {
    write(source, "SET document 1");
    proxy.on("TYPE", (_, _) -> bulk("ReJSON-RL"));

    assertThat(copy(FAILED, proxy.url()).err())
        .contains("document in database 0: it has the type ReJSON-RL");
  }

  @Test
  void anEntryThatXnackHasReturnedCanBeClaimedAtOnce() throws IOException {
    write(
        source,
        "XADD jobs 1-0 n 1",
        "XGROUP CREATE jobs g 0",
        "XREADGROUP GROUP g ann STREAMS jobs >");
    // Redis 8.8 shows such an entry without a consumer and an idle time.
    proxy.on(
        "XPENDING",
        (_, _) ->
            Reply.array(
                List.of(
                    Reply.array(
                        List.of(bulk("1-0"), bulk(""), Reply.integer(-1), Reply.integer(1))))));

    copy(DONE, proxy.url());

    assertThat(target.call("XCLAIM jobs g bob 3600000 1-0 JUSTID")).isEqualTo("*1 $3 1-0");
  }

  private CommandRun export(int exitCode) {
    CommandRun run = new CommandRun();
    assertThat(
            run.run(
                "export",
                "--redis",
                proxy.url(),
                "--once",
                "--prune",
                "--cluster",
                "" + clusterFile))
        .as(() -> run.out() + run.err())
        .isEqualTo(exitCode);
    return run;
  }

  @Test
  void theEntriesThatAGroupHasReadAreCopiedAndCompared() throws IOException {
    write(
        target,
        "XADD jobs 1-0 n 1",
        "XADD jobs 2-0 n 2",
        "XADD jobs 3-0 n 3",
        "XGROUP CREATE jobs g 2-0 ENTRIESREAD 2");
    AtomicBoolean alwaysCaps = new AtomicBoolean();
    // A server may cap the counter, as Redis 8.8 does at the entries added so far.
    proxy.on(
        "EXEC",
        (_, real) -> {
          if (alwaysCaps.get()) {
            source.call("XGROUP SETID jobs g 2-0 ENTRIESREAD 0");
          }
          return real;
        });

    export(DONE);
    assertThat(source.call("XINFO GROUPS jobs")).contains("entries-read :2 $3 lag :1");

    alwaysCaps.set(true);
    assertThat(export(FAILED).err()).contains("not copied: jobs");
  }

  @Test
  void aTargetThatEvictsIsNotTakenForAWriter() throws IOException {
    write(target, "MSET a 1 b 2");
    proxy.editInfo(info -> info.replace("evicted_keys:0", "evicted_keys:9"));
    proxy.on(
        "SET",
        (command, real) -> {
          source.call(command.get(1).equals("a") ? "DEL b" : "DEL a");
          return real;
        });

    assertThat(export(FAILED).err()).contains("may have evicted").doesNotContain("still written");
  }
}
