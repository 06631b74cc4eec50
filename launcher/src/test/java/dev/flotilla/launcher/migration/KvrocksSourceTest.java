package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.data.CopyRig.script;
import static dev.flotilla.launcher.data.CopyRig.write;
import static dev.flotilla.launcher.exit.ExitCode.DONE;
import static dev.flotilla.launcher.exit.ExitCode.FAILED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.data.CopyRig;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** {@code import --redis} from a real Kvrocks, whose executable {@code KVROCKS} names. */
@Tag("slow")
@Timeout(240)
final class KvrocksSourceTest {
  private static final String PROGRAM = System.getenv().getOrDefault("KVROCKS", "KVROCKS");
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private static Path temp;
  private static CopyRig rig;

  private final int port = FreePorts.base();
  private final String url = "redis://127.0.0.1:" + port;
  private final List<AutoCloseable> opened = new ArrayList<>();
  private RespSocket source;
  private RespSocket here;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    assumeTrue(Files.exists(Path.of(PROGRAM)), "KVROCKS names no program");
    rig = new CopyRig(temp);
  }

  @AfterAll
  static void stop() throws IOException {
    if (rig != null) {
      rig.close();
    }
  }

  private void startKvrocks(String... settings) throws IOException {
    Path folder = Files.createTempDirectory(temp, "kvrocks");
    List<String> lines =
        new ArrayList<>(List.of("bind 127.0.0.1", "port " + port, "dir " + folder));
    lines.addAll(List.of(settings));
    Process process =
        new ProcessBuilder(PROGRAM, "-c", "" + Files.write(folder.resolve("kvrocks.conf"), lines))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    opened.add(() -> process.destroyForcibly().onExit().join());
    source =
        Awaitility.await()
            .atMost(PATIENCE)
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(() -> new RespSocket(new Socket(), port), _ -> true);
    opened.add(source);
    here = rig.emptyCluster();
  }

  @AfterEach
  void stopKvrocks() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private CommandRun copy(int exitCode) {
    return rig.run(exitCode, "import", "--redis", url, "--once");
  }

  private void assertSame(String... commands) throws IOException {
    for (String command : commands) {
      assertThat(here.call(command)).as(command).isEqualTo(source.call(command));
    }
  }

  /** Without numeric cursors, a cursor is the last name of its page, which may be binary. */
  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  void everyTypeArrivesWithEitherKindOfCursor(String hasNumericCursors) throws IOException {
    startKvrocks("redis-cursor-compatible " + hasNumericCursors);
    script(
        source,
        """
        for i = 1, 1200 do
          redis.call('set', '\\200' .. i, i)
          redis.call('rpush', 'list', i % 7)
          redis.call('sadd', 'set', '\\200' .. i)
          redis.call('hset', 'hash', '\\200' .. i, i)
          redis.call('zadd', 'ranks', i / 4, i)
        end
        """);
    write(source, "SET session ann EXAT 4000000000", "SETBIT seen 100 1");

    assertThat(copy(DONE).out()).contains("Equal: 1,206 keys");

    assertSame("LRANGE list 0 -1", "SCARD set", "HLEN hash", "ZRANGE ranks 0 -1 WITHSCORES");
    assertSame("GET \u00c8999", "PEXPIRETIME session", "GETBIT seen 100", "BITCOUNT seen");
  }

  /** Kvrocks walks to a rank, so its cost would grow with the square of a sorted set's size. */
  @Test
  void aLargeSortedSetIsNotReadByRank() throws IOException {
    startKvrocks();
    script(source, "for i = 1, 9000 do redis.call('zadd', 'ranks', i % 3, 'p' .. i) end");

    copy(DONE);

    assertThat(source.call("INFO commandstats")).containsPattern("cmdstat_zrange:calls=[1-4],");
    assertSame("ZRANGE ranks 0 -1 WITHSCORES");
  }

  /** A page that ends with such a name gives a cursor that Kvrocks itself would misread. */
  @Test
  void namesThatLookLikeCursorsArrive() throws IOException {
    startKvrocks("redis-cursor-compatible no");
    script(
        source,
        """
        for i = 1, 300 do redis.call('sadd', 'set', '_' .. i) end
        for i = 1, 99 do redis.call('hset', 'hash', '-' .. i, i, 'a' .. i, i) end
        redis.call('hset', 'hash', '0', 0)
        """);

    copy(DONE);

    assertSame("SCARD set", "HLEN hash");
  }

  @Test
  void consumerGroupsArriveWithTheirPendingEntries() throws IOException {
    startKvrocks();
    script(source, "for i = 1, 1200 do redis.call('xadd', 'mail', i .. '-0', 'n', i) end");
    write(
        source,
        "XGROUP CREATE mail senders 0",
        "XGROUP CREATE unused idle 0 MKSTREAM",
        "XREADGROUP GROUP senders ann COUNT 1100 STREAMS mail >",
        "XACK mail senders 7-0");

    copy(DONE);

    assertSame("XRANGE mail - +", "XREADGROUP GROUP senders bob COUNT 1 STREAMS mail >");
    assertThat(here.call("XPENDING mail senders")).startsWith("*4 :1100 ");
    assertThat(here.call("XINFO GROUPS unused")).contains("idle");
  }

  @Test
  void functionsArriveAndOtherTypesAreReported() throws IOException {
    startKvrocks();
    String library = "#!lua name=lib\nredis.register_function('f', function() return 7 end)";
    source.write(RespSocket.command("FUNCTION", "LOAD", library)).read();
    write(source, "PFADD visitors ann", "JSON.SET document $ 1", "SIADD numbers 1");
    write(source, "FT.CREATE products ON HASH PREFIX 1 product: SCHEMA price NUMERIC");

    assertThat(copy(FAILED).err())
        .contains("visitors in", "document in", "numbers in", "the search index products");
    assertThat(here.call("FCALL f 0")).isEqualTo(":7");
  }

  @Test
  void outdatedKeyCountDoesNotFailTheCopy() throws IOException {
    startKvrocks();
    write(source, "MSET a 1 b 2", "DBSIZE SCAN");
    Awaitility.await().atMost(PATIENCE).until(() -> source.call("DBSIZE").equals(":2"));
    write(source, "DEL b");

    assertThat(copy(DONE).out()).contains("Equal: 1 keys");
  }

  @Test
  void otherNamespacesAreNamedWithoutTheirTokens() throws IOException {
    startKvrocks("requirepass admin");
    write(source, "AUTH admin", "NAMESPACE ADD shop s3cret");

    assertThat(rig.run(DONE, "import", "--redis", url.replace("//", "//:admin@"), "--once").err())
        .contains("the namespace shop")
        .doesNotContain("s3cret");
  }

  @Test
  void changesArriveAlthoughTheOperatorWronglyPromisesNotifications() throws Exception {
    startKvrocks();
    write(source, "SET balance 100");
    RedisImport command =
        CommandLine.populateCommand(new RedisImport(), "--redis", url, "--redis-notifies");
    FlotillaRedisPort into =
        new FlotillaRedisPort("redis://127.0.0.1:" + rig.port, () -> null, null);
    StopSignals signals = new StopSignals();
    CommandRun run = new CommandRun();
    FutureTask<Integer> copy =
        new FutureTask<>(
            () -> command.run(new CopyOptions(), into, run.terminal, false, () -> signals));
    Thread.ofPlatform().daemon().start(copy);
    try {
      Awaitility.await().atMost(PATIENCE).until(() -> run.out().contains("Changes follow"));
      write(source, "SET balance 5");
    } finally {
      signals.stop("Ctrl-C");
    }

    assertThat(copy.get()).as(run::err).isEqualTo(DONE);
    assertSame("GET balance");
  }
}
