package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.data.CopyRig.await;
import static dev.flotilla.launcher.data.CopyRig.script;
import static dev.flotilla.launcher.data.CopyRig.write;
import static dev.flotilla.launcher.exit.ExitCode.DONE;
import static dev.flotilla.launcher.exit.ExitCode.FAILED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.migration.CopyOptions;
import dev.flotilla.launcher.migration.FlotillaRedisPort;
import dev.flotilla.launcher.migration.RedisExport;
import dev.flotilla.launcher.migration.RedisImport;
import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.redis.rdb.RdbDialect;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoreSource;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.live.FlotillaChanges;
import dev.flotilla.transfer.rdb.RdbTarget;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Copies data from a real Redis into the cluster and back, through files and live copies. */
@Tag("slow")
@Timeout(240)
final class RedisRoundTripTest {
  private static final String LIBRARY =
      "#!lua name=billing\nredis.register_function('charge', function() return 7 end)";

  @TempDir private static Path temp;
  private static CopyRig rig;

  private RedisProcess redis;
  private RespSocket source;
  private RespSocket here;

  @BeforeAll
  static void startCluster() throws IOException, InterruptedException {
    rig = new CopyRig(temp);
  }

  @AfterAll
  static void stopCluster() throws IOException {
    if (rig != null) {
      rig.close();
    }
  }

  @BeforeEach
  void startRedis() throws IOException {
    here = rig.emptyCluster();
    write(here, "FUNCTION FLUSH");
    var _ = new CommandRun().run(rig.withCluster("delete", "config/colour").toArray(String[]::new));
    redis = rig.redis("--databases", "20", "--list-compress-depth", "1");
    source = rig.connect(redis);
  }

  @AfterEach
  void stopRedis() throws IOException {
    rig.stopServers();
  }

  private void fillWithEveryEncoding() throws IOException {
    write(
        source,
        "SET \u00ff\r\n \u0000\u00fe PXAT 4102444800123",
        "MSET empty  number -70000 padded 007",
        "SETRANGE zeros 200000 x",
        "PEXPIREAT zeros 4102444800001",
        "PFADD visitors ann bob",
        "GEOADD places 13.4 52.5 berlin",
        "RPUSH few a 1 -5000 ",
        "SADD shorts 1 2",
        "SADD middles 1 70000",
        "SADD longs 1 9007199254740993",
        "HSET small a 1 \u00ff b",
        "ZADD scores -inf low 0.1 \u00ff inf high 1e300 far",
        "XADD log 5-1 a \u00ff a 2",
        "XADD log 6-18446744073709551615 b -70000",
        "XADD log 7-0 b 3",
        "XDEL log 7-0",
        "XADD drained MAXLEN 0 9-9 a b",
        "XGROUP CREATE unused workers $ MKSTREAM",
        "SELECT 15",
        "SET other 3",
        "SELECT 0");
    script(
        source,
        """
        for i = 1, 2500 do
          redis.call('rpush', 'list', i % 7 .. '\\255')
          redis.call('sadd', 'set', 'm' .. i)
          redis.call('hset', 'hash', 'f' .. i, i)
          redis.call('zadd', 'ranks', i % 50 / 3, 'm' .. i)
          redis.call('xadd', 'jobs', '1-' .. i, i % 3 == 0 and 'n' or 'm', i * i * i)
        end
        for i = 1, 500 do redis.call('set', 'key' .. i, i) end
        for i = 1, 4 do redis.call('rpush', 'wide', string.rep(i, 900000)) end
        for _, size in ipairs{63, 64, 125, 126, 4095, 4096, 16377, 16378, 16379} do
          redis.call('xadd', 'sizes', size .. '-0', 'v', string.rep('x', size))
        end
        """);
    write(
        source,
        "PEXPIREAT hash 4102444800456",
        "PEXPIREAT set 4102444800457",
        "PEXPIREAT ranks 4102444800458",
        "PEXPIREAT few 4102444800459",
        "PEXPIREAT jobs 4102444800460",
        "XGROUP CREATE jobs workers 0",
        "XGROUP CREATE jobs late 1-2000",
        "XREADGROUP GROUP workers ann COUNT 1500 STREAMS jobs >",
        "XREADGROUP GROUP workers bob COUNT 20 STREAMS jobs >",
        "XCLAIM jobs workers bob 0 1-3 1-700 RETRYCOUNT 9",
        "XACK jobs workers 1-1",
        "XGROUP CREATECONSUMER jobs late idle");
    source.write(RespSocket.command("FUNCTION", "LOAD", LIBRARY)).read();
    Set<String> encodings = new TreeSet<>();
    for (String key :
        "number padded zeros list shorts set small hash scores ranks log".split(" ", -1)) {
      encodings.add(source.call("OBJECT ENCODING " + key).split(" ", 2)[1]);
    }
    assertThat(encodings)
        .contains(
            "int",
            "embstr",
            "raw",
            "quicklist",
            "intset",
            "hashtable",
            "listpack",
            "skiplist",
            "stream");
  }

  /**
   * Returns a server's digest, functions, expiry times and stream details, without radix tree
   * statistics.
   */
  private static List<String> facts(RespSocket server, boolean withTimes) throws IOException {
    List<String> facts = new ArrayList<>();
    for (String command : List.of("DEBUG DIGEST", "FUNCTION LIST WITHCODE")) {
      facts.add(server.call(command));
    }
    for (String key :
        List.of("\u00ff\r\n", "zeros", "hash", "set", "ranks", "few", "jobs", "list")) {
      facts.add(server.call("PEXPIRETIME " + key));
    }
    for (String key : List.of("log", "drained", "unused", "jobs")) {
      String all = server.call("XINFO STREAM " + key + " FULL COUNT 0");
      facts.add(
          all.replaceAll("radix-tree-\\w+ :\\d+", "")
              .replaceAll(withTimes ? "^$" : ":\\d{13}", ""));
    }
    return facts;
  }

  private Path saved() throws IOException {
    write(source, "SAVE");
    return redis.dump;
  }

  private static Path file(byte[] bytes) throws IOException {
    return Files.write(Files.createTempFile(temp, "file", ""), bytes);
  }

  private static Path pipe(byte[] bytes) throws IOException, InterruptedException {
    Path pipe = Files.createTempDirectory(temp, "pipe").resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", "" + pipe).start().waitFor()).isZero();
    Thread.ofPlatform().daemon().start(new FutureTask<>(() -> Files.write(pipe, bytes)));
    return pipe;
  }

  private static byte[] gzipped(byte[] bytes) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(packed)) {
      out.write(bytes);
    }
    return packed.toByteArray();
  }

  private static RespSocket loaded(byte[] export) throws IOException {
    return rig.connect(rig.redisOn(file(export)));
  }

  @Test
  void everyEncodingGoesBothWaysByFiles() throws Exception {
    fillWithEveryEncoding();
    Path pipe = pipe(gzipped(Files.readAllBytes(saved())));

    assertThat(rig.run(DONE, "import", "" + pipe).out()).startsWith("524 keys written, 1 lib");
    assertThat(here.call("PFCOUNT visitors")).isEqualTo(":2");
    assertThat(here.call("FCALL charge 0")).isEqualTo(":7");
    assertThat(rig.run(DONE, "import", "" + redis.dump, "--if-absent").out())
        .startsWith("0 keys written, 524 equal, 1 library");
    rig.run(DONE, "set", "config/colour", "green");
    script(here, "return 'a script is the port\\'s own'");
    CommandRun export = rig.run(FAILED, "export", "--format", "rdb7");

    assertThat(facts(loaded(export.outBytes()), true)).isEqualTo(facts(source, true));
    assertThat(export.err())
        .contains("not exported: config/colour", "524 keys exported", "1 not exported");
    assertThat(rig.run(DONE, "export", "redis/", "--format", "rdb").err())
        .contains("1 streams have a value", "--format rdb7");
  }

  /** Releases of Redis disagree on the encoding of a listpack's element of this size. */
  @ParameterizedTest
  @CsvSource({"REDIS_8_SERVER, rdb", "VALKEY_SERVER, rdb", "VALKEY_SERVER, valkey"})
  void aStreamOfAnAmbiguousSizeLoadsInCurrentServers(String variable, String format)
      throws IOException {
    String program = System.getenv().getOrDefault(variable, variable);
    assumeTrue(Files.exists(Path.of(program)), variable + " names no program");
    script(
        here,
        "for _, n in ipairs{16378, 2097146} do redis.call('xadd', 's', '*', 'f', string.rep('x', n)) end");
    Path dump = file(rig.run(DONE, "export", "redis/", "--format", format).outBytes());

    try (RedisProcess server =
            new RedisProcess(
                program,
                temp,
                FreePorts.base(),
                "--dir",
                "" + dump.getParent(),
                "--dbfilename",
                "" + dump.getFileName());
        RespSocket loaded = server.connect()) {
      String payload = here.call("DUMP s").split(" ", 2)[1];
      assertThat(loaded.write(RespSocket.command("RESTORE", "copy", "0", payload)).read())
          .isEqualTo("+OK");
      for (String key : List.of("s", "copy")) {
        assertThat(loaded.call("XREVRANGE " + key + " + -").equals(here.call("XREVRANGE s + -")))
            .as(key)
            .isTrue();
      }
    }
  }

  @Test
  void everyEncodingGoesBothWaysByLiveCopies() throws IOException {
    fillWithEveryEncoding();
    RedisProcess back = rig.redis();

    rig.run(DONE, "import", "--redis", redis.url(), "--once");
    assertThat(rig.run(DONE, "export", "--redis", back.url(), "--once").out())
        .contains("Equal: 524 keys compared.");

    assertThat(facts(rig.connect(back), false)).isEqualTo(facts(source, false));
  }

  @Test
  void aListWhoseFirstPageIsTooLargeForOneReplyLeavesByALiveCopy() throws IOException {
    for (int i = 0; i < 13; i++) {
      script(here, "for i = 1, 3 do redis.call('rpush', 'wide', string.rep('x', 900000)) end");
    }

    rig.run(DONE, "export", "--redis", redis.url(), "--once");
    assertThat(source.call("LLEN wide")).isEqualTo(":39");
  }

  @Test
  void everyEncodingGoesBothWaysByDumpAndRestore() throws IOException {
    fillWithEveryEncoding();
    RespSocket back = rig.connect(rig.redis("--sanitize-dump-payload", "yes"));
    for (String key :
        "zeros number few shorts small scores log drained unused list set hash ranks jobs wide"
            .split(" ", -1)) {
      for (RespSocket[] way : new RespSocket[][] {{source, here}, {here, back}}) {
        String payload = way[0].call("DUMP " + key).split(" ", 2)[1];
        assertThat(way[1].write(RespSocket.command("RESTORE", key, "0", payload)).read())
            .as(key)
            .isEqualTo("+OK");
      }
      write(source, "PERSIST " + key);
      assertThat(back.call("DEBUG DIGEST-VALUE " + key))
          .as(key)
          .isEqualTo(source.call("DEBUG DIGEST-VALUE " + key));
    }
    // The DUMP of this stream is for current servers, which encode one of its sizes differently.
    String sizes = source.call("DUMP sizes").split(" ", 2)[1];
    assertThat(here.write(RespSocket.command("RESTORE", "sizes", "0", sizes)).read())
        .isEqualTo("+OK");
    assertThat(here.call("XRANGE sizes - +")).isEqualTo(source.call("XRANGE sizes - +"));
    write(source, "DEL sizes");
    assertThat(facts(back, true).getLast()).isEqualTo(facts(source, true).getLast());
  }

  @Test
  void largeValuesComeAndKeysThatCannotAreNamed() throws IOException {
    write(source, "DEBUG SET-ACTIVE-EXPIRE 0", "SET gone 1 PX 1", "SET fine 1");
    write(source, "SETRANGE huge 5000000 x", "SETRANGE almost 4194303 x");
    write(source, "SET " + "k".repeat(5000) + " 1", "SELECT 17", "SET far 1", "SELECT 0");
    script(
        source,
        """
        for i = 1, 1500 do redis.call('rpush', 'tail', i) end
        redis.call('rpush', 'tail', string.rep('x', 5000000), 'last')
        """);

    CommandRun run = rig.run(FAILED, "import", "" + saved());

    assertThat(run.out()).contains("1 expired", "2 not imported");
    assertThat(run.err())
        .contains(
            "not imported: far in database 17: this cluster has the databases 0 to 15",
            "kkk in database 0: its name has more than");
    assertThat(here.call("EXISTS gone")).isEqualTo(":0");
    assertThat(here.call("STRLEN huge")).isEqualTo(":5000001");
    assertThat(here.call("LLEN tail")).isEqualTo(":1502");
    assertThat(here.call("GET fine")).isEqualTo("$1 1");
  }

  @Test
  void aDamagedFileOrPipeWritesNothingAndPartialOnlyWholeKeys() throws Exception {
    write(source, "CONFIG SET rdbcompression no list-compress-depth 0", "SET first 1", "SELECT 1");
    script(source, "for i = 1, 20 do redis.call('rpush', 'long', string.rep('x', 900000)) end");
    byte[] whole = Files.readAllBytes(saved());
    byte[] cut = Arrays.copyOf(whole, whole.length - 1_000);
    byte[] flipped = whole.clone();
    flipped[whole.length / 2] ^= 1;
    byte[] packed = gzipped(whole);

    assertThat(rig.run(FAILED, "import", "" + file(cut)).err())
        .contains("it is cut off, at byte 17,9", "key long in database 1", "Nothing was written");
    assertThat(rig.run(FAILED, "import", "" + file(flipped)).err()).contains("checksum is wrong");
    assertThat(rig.run(FAILED, "import", "" + pipe(Arrays.copyOf(packed, packed.length - 3))).err())
        .contains("it is cut off", "Nothing was written");
    assertThat(rig.run(FAILED, "import", "" + pipe(cut)).err()).contains("Nothing was written");
    assertThat(here.call("DBSIZE")).isEqualTo(":0");

    assertThat(rig.run(FAILED, "import", "--partial", "" + pipe(cut)).err())
        .contains("it is cut off", "1 keys were written");
    assertThat(here.call("GET first")).isEqualTo("$1 1");
    write(here, "SELECT 1");
    assertThat(here.call("DBSIZE")).isEqualTo(":0");
  }

  private static ExchangeConnection exchange() {
    return CommandLine.populateCommand(
            new ClientOptions(), rig.withCluster().toArray(String[]::new))
        .exchange();
  }

  /** Exports one hash, which changes before each read of it. Returns the reported problems. */
  private List<String> exportWhileItChanges(int level, OutputStream out)
      throws InterruptedException {
    List<String> problems = new ArrayList<>();
    try (ExchangeConnection exchange = exchange()) {
      StoreConnection cluster =
          new StoreConnection() {
            @Override
            public CompletableFuture<KvAnswer> send(KvRequest request) {
              if (request instanceof KvRequest.Txn || request instanceof KvRequest.PinnedRead) {
                assertThatCode(() -> here.call("HINCRBY busy field7 1")).doesNotThrowAnyException();
              }
              return request instanceof KvRequest.Pinning && level < Levels.V0_8
                  ? CompletableFuture.completedFuture(
                      KvAnswer.Failed.notApplied(0, 0, KvAnswer.FailureCode.UNAVAILABLE, ""))
                  : exchange.send(request);
            }

            @Override
            public int level() {
              return level;
            }
          };
      CopyReport report = new CopyReport("not exported", problems::add);
      try (StoreSource keys =
          new StoreSource(
              cluster,
              ByteString.copyFromUtf8("redis/0/busy"),
              StoreSource.Mode.FOR_REDIS,
              CopyRig.PATIENCE,
              () -> 0,
              report)) {
        Copier.copy(
            keys,
            new RdbTarget(new PrintStream(out), RdbDialect.REDIS, new ScratchFiles(temp), report),
            CopyProgress.silent());
      }
      assertThat(report.failures()).isEqualTo(problems.size());
    }
    return problems;
  }

  @Test
  void aCollectionThatChangesIsOfOneInstantOrBeforeFinalizeIsNamed() throws Exception {
    script(here, "for i = 1, 1200 do redis.call('hset', 'busy', 'field' .. i, 2) end");

    ByteArrayOutputStream pinned = new ByteArrayOutputStream();
    assertThat(exportWhileItChanges(Levels.V0_8, pinned)).isEmpty();
    assertThat(loaded(pinned.toByteArray()).call("HVALS busy"))
        .isEqualTo("*1200" + " $1 2".repeat(1200));

    ByteArrayOutputStream live = new ByteArrayOutputStream();
    assertThat(exportWhileItChanges(Levels.MINIMUM, live))
        .satisfiesExactly(
            instant ->
                assertThat(instant).startsWith("unknown: whether the keys are of one instant"),
            key -> assertThat(key).startsWith("changed on the way: busy in database 0"));
    assertThat(loaded(live.toByteArray()).call("HLEN busy")).isEqualTo(":1200");
  }

  @Test
  void aTargetWithKeysOrOfTheWrongKindIsRefused() throws IOException {
    write(here, "RPUSH both new", "SELECT 3", "SET third 1");
    write(source, "MSET both old theirs 1");
    String ours = "redis://127.0.0.1:" + rig.port;

    assertThat(rig.run(FAILED, "export", "--redis", redis.url(), "--once").err())
        .contains("has keys in database 0 already", "--overwrite");
    assertThat(rig.run(FAILED, "export", "--redis", ours, "--once", "--prune").err())
        .contains("is a Redis port of Flotilla");
    assertThat(rig.run(FAILED, "export", "--redis", ours, "--from", redis.url(), "--prune").err())
        .contains("is not a Redis port of Flotilla");
    assertThat(source.call("GET both")).isEqualTo("$3 old");

    assertThat(rig.run(DONE, "export", "--redis", redis.url(), "--once", "--overwrite").err())
        .contains("1 keys are only in the target");
    assertThat(rig.run(DONE, "export", "--redis", redis.url() + "/0", "--once", "--prune").out())
        .contains("1 keys compared, 1 deleted there");
    assertThat(source.call("KEYS *")).isEqualTo("*1 $4 both");
    assertThat(
            rig.run(FAILED, "export", "--redis", rig.redis("--databases", "1").url(), "--once")
                .err())
        .contains("third in database 3: the target has only the database 0");
  }

  /**
   * Starts a live copy, runs the action once the copy follows changes, and then simulates Ctrl-C.
   */
  private static CommandRun following(Follower follower, ThrowingCallable meanwhile)
      throws Throwable {
    StopSignals signals = new StopSignals();
    CommandRun run = new CommandRun();
    FlotillaRedisPort port =
        new FlotillaRedisPort("redis://127.0.0.1:" + rig.port, () -> null, null);
    FutureTask<Integer> copy =
        new FutureTask<>(() -> follower.run(port, run.terminal, () -> signals));
    Thread.ofPlatform().daemon().start(copy);
    try {
      Awaitility.await()
          .atMost(CopyRig.PATIENCE)
          .until(() -> copy.isDone() || run.out().contains("Changes follow"));
      assertThat(copy.isDone() ? copy.get() : -1).isEqualTo(-1);
      meanwhile.call();
    } finally {
      signals.stop("Ctrl-C");
    }
    assertThat(copy.get()).as(run::err).isZero();
    return run;
  }

  private interface Follower {
    int run(FlotillaRedisPort port, Terminal terminal, Supplier<StopSignals> signals)
        throws InterruptedException;
  }

  @Test
  void changesFollowIntoARedisUntilTheOperatorStops() throws Throwable {
    write(here, "MSET \u00ac\u00ed 1 old 2", "RPUSH jobs a b", "XADD log 1-0 n 1");
    RedisExport command = CommandLine.populateCommand(new RedisExport(), "--redis", redis.url());
    try (ExchangeConnection exchange = exchange()) {
      CommandRun run =
          following(
              (port, terminal, signals) ->
                  command.run(
                      port,
                      scope -> new FlotillaChanges(exchange::position, exchange::watch, scope),
                      terminal,
                      false,
                      signals),
              () -> {
                write(here, "DEL \u00ac\u00ed", "RENAME old new", "LPOP jobs", "RPUSH jobs c");
                write(here, "XGROUP CREATE log g 0", "XREADGROUP GROUP g ann STREAMS log >");
                await(source, "LRANGE jobs 0 -1", "*2 $1 b $1 c");
                await(source, "MGET \u00ac\u00ed old new", "*3 $-1 $-1 $1 2");
                await(source, "XPENDING log g", here.call("XPENDING log g"));
                write(here, "SET last 1");
              });
      assertThat(run.out()).contains("Equal: 4 keys compared");
    }
    assertThat(source.call("GET last")).isEqualTo("$1 1");
  }

  @Test
  void aWriteDuringTheComparisonIsNotEqualHoweverLateItsWatchIs() throws Exception {
    assertThat(exportWithALateWatch("SET a 2", FAILED).err()).contains("is still written");
  }

  @Test
  void aWriteToAnotherDatabaseLeavesTheCopyEqual() throws Exception {
    assertThat(exportWithALateWatch("SELECT 1,SET a 2,SELECT 0", DONE).out())
        .contains("Equal: 1 keys compared.")
        .doesNotContain("Comparing again");
  }

  /**
   * Exports with a lagging watch: the writes run whenever a watch starts, and only a catch-up watch
   * delivers events.
   */
  private CommandRun exportWithALateWatch(String writes, int exitCode) throws Exception {
    write(here, "SET a 1");
    RedisExport command =
        CommandLine.populateCommand(new RedisExport(), "--redis", redis.url() + "/0", "--once");
    FlotillaRedisPort port =
        new FlotillaRedisPort("redis://127.0.0.1:" + rig.port, () -> null, null);
    CommandRun run = new CommandRun();
    try (ExchangeConnection exchange = exchange()) {
      FlotillaChanges.Watches late =
          (keys, from, awaited, listener) -> {
            if (!from.equals(awaited)) {
              return exchange.watch(keys, from, awaited, listener);
            }
            assertThatCode(() -> write(here, writes.split(",", -1))).doesNotThrowAnyException();
            return () -> {};
          };
      assertThat(
              command.run(
                  port,
                  scope -> new FlotillaChanges(exchange::position, late, scope),
                  run.terminal,
                  false,
                  StopSignals::new))
          .as(run::err)
          .isEqualTo(exitCode);
    }
    return run;
  }

  @Test
  void aWholeRedisClusterComesAndLeavesByOneCommand() throws Throwable {
    List<RedisProcess> masters = new ArrayList<>();
    List<RespSocket> nodes = new ArrayList<>();
    for (String slots : List.of("0 8000", "8001 16383")) {
      int base = FreePorts.base();
      String settings =
          "--cluster-enabled yes --notify-keyspace-events EA --cluster-port " + (base + 1);
      masters.add(rig.redisAt(base, List.of(settings.split(" ", -1))));
      nodes.add(rig.connect(masters.getLast()));
      write(nodes.getLast(), "CLUSTER ADDSLOTSRANGE " + slots);
    }
    int other = masters.getLast().port;
    write(nodes.getFirst(), "CLUSTER MEET 127.0.0.1 %d %d".formatted(other, other + 1));
    await(nodes.getFirst(), "SET bar 1", "+OK");
    await(nodes.getLast(), "SET foo 2", "+OK");
    String url = masters.getFirst().url();
    RedisImport command = CommandLine.populateCommand(new RedisImport(), "--redis", url);

    CommandRun run =
        following(
            (port, terminal, signals) ->
                command.run(new CopyOptions(), port, terminal, false, signals),
            () -> {
              write(nodes.getFirst(), "SET {bar}x 3");
              write(nodes.getLast(), "SET foo 4");
              await(here, "MGET bar foo {bar}x", "*3 $1 1 $1 4 $1 3");
            });
    assertThat(run.out()).contains("2 keys copied", "Equal: 3 keys compared.");

    write(here, "DEL bar", "SET {foo}y 5");
    assertThat(rig.run(DONE, "export", "--redis", url, "--once", "--prune").out())
        .contains("Equal: 3 keys compared, 1 deleted there.");
    assertThat(nodes.getFirst().call("KEYS *")).isEqualTo("*1 $6 {bar}x");
    assertThat(nodes.getLast().call("GET {foo}y")).isEqualTo("$1 5");
  }

  @Test
  void bothDirectionsNameTheDatabasesThatStayBehind() throws IOException {
    write(source, "SET page 1", "SELECT 1", "RPUSH queue job", "SELECT 18", "SET far 1");
    write(here, "SELECT 2", "MSET a 1 b 2");

    assertThat(rig.run(DONE, "import", "--redis", redis.url() + "/0", "--once").err())
        .contains("database 1 has 1 keys, which stay behind", "database 18")
        .doesNotContain("database 0");
    rig.run(DONE, "set", "config/colour", "green");
    assertThat(rig.run(DONE, "export", "--redis", rig.redis().url() + "/0", "--once").err())
        .contains("database 2 has 2 keys, which stay behind");
  }
}
