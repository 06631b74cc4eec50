package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.data.CopyRig.await;
import static dev.flotilla.launcher.data.CopyRig.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.CopyOptions;
import dev.flotilla.launcher.migration.FlotillaRedisPort;
import dev.flotilla.launcher.migration.RedisExport;
import dev.flotilla.launcher.migration.RedisImport;
import dev.flotilla.launcher.migration.RedisProcess;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import dev.flotilla.transfer.live.ChangeFeed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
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

/**
 * Tests that live imports and exports follow failovers of a real Redis Sentinel and Redis Cluster.
 */
@Tag("slow")
@Timeout(240)
final class RedisFailoverTest {
  @TempDir private static Path temp;
  private static CopyRig rig;

  private final CommandRun run = new CommandRun();
  private final StopSignals signals = new StopSignals();
  private RedisProcess master;
  private RedisProcess replica;
  private RedisProcess sentinel;
  private RespSocket here;
  private RespSocket promoted;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    rig = new CopyRig(temp);
  }

  @AfterAll
  static void stop() throws IOException {
    if (rig != null) {
      rig.close();
    }
  }

  @AfterEach
  void stopServers() throws IOException {
    signals.stop("Ctrl-C");
    rig.stopServers();
  }

  private static RedisProcess redis(String settings) throws IOException {
    return rig.redis(
        ("--notify-keyspace-events EA --repl-diskless-sync-delay 0 " + settings).split(" ", -1));
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(CopyRig.PATIENCE).until(condition);
  }

  private void fill() throws IOException {
    here = rig.emptyCluster();
    promoted = rig.connect(replica);
    RespSocket old = rig.connect(master);
    await(old, "SET changed old", "+OK");
    write(old, "SET deleted 1");
    await(promoted, "DBSIZE", ":2");
  }

  /** Returns a URL whose first Sentinel is down. */
  private String startSentinel() throws IOException {
    master = redis("--databases 16");
    replica = redis("--replicaof 127.0.0.1 " + master.port);
    fill();
    sentinel = rig.redis("--sentinel", "monitor", "shop", "127.0.0.1", "" + master.port, "1");
    return "redis+sentinel://127.0.0.1:%d,127.0.0.1:%d/shop"
        .formatted(FreePorts.base(), sentinel.port);
  }

  /** Forces a failover. The old master keeps acting as a master for several seconds. */
  private void failOverBySentinel() {
    try (RespSocket admin = sentinel.connect()) {
      await(admin, "SENTINEL FAILOVER shop", "+OK");
      // The promotion disconnects the replica's clients.
      until(() -> admin.call("SENTINEL GET-MASTER-ADDR-BY-NAME shop").endsWith(" " + replica.port));
      promoted = rig.connect(replica);
      changePromoted();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void changePromoted() throws IOException {
    await(promoted, "SET changed new", "+OK");
  }

  private FlotillaRedisPort port() {
    return new FlotillaRedisPort("redis://127.0.0.1:" + rig.port, () -> null, null);
  }

  private int importFrom(String url, String option, Supplier<StopSignals> stop)
      throws InterruptedException {
    RedisImport copy = new RedisImport();
    CopyOptions options = new CopyOptions();
    new CommandLine(copy).addMixin("options", options).parseArgs("--redis", url, option);
    return copy.run(options, port(), run.terminal, false, stop);
  }

  private FutureTask<Integer> follow(String url) {
    FutureTask<Integer> copy = new FutureTask<>(() -> importFrom(url, "--prune", () -> signals));
    Thread.ofPlatform().daemon().start(copy);
    until(() -> copy.isDone() || run.out().contains("Changes follow"));
    return copy;
  }

  private void assertShortCutover(FutureTask<Integer> copy) throws Exception {
    until(() ->
        copy.isDone()
            || (here.call("GET changed").equals("$3 new")
                && run.out()
                    .matches(
                        "(?s).*Changes follow.*Verifying((?!Verifying).)*Changes follow((?!Verifying).)*")));
    write(promoted, "DEL deleted");
    signals.stop("Ctrl-C");
    assertFollowed(copy.get(), "$-1");
    assertThat(run.out()).contains("Comparing the latest changes.");
  }

  private void assertFollowed(int exitCode, String deleted) throws IOException {
    assertThat(exitCode).as(() -> run.out() + run.err()).isEqualTo(ExitCode.DONE);
    assertThat(run.err())
        .contains("Following a failover from " + master.url() + " to " + replica.url());
    assertThat(here.call("MGET changed deleted")).isEqualTo("*2 $3 new " + deleted);
  }

  private StopSignals failOverAndStop() {
    failOverBySentinel();
    signals.stop("Ctrl-C");
    return signals;
  }

  @Test
  void aFailoverRepeatsTheComparisonBeforeTheStop() throws Exception {
    FutureTask<Integer> copy = follow(startSentinel());
    failOverBySentinel();
    assertShortCutover(copy);
  }

  @Test
  void aComparisonWithAReplacedMasterDoesNotCount() throws Exception {
    assertFollowed(importFrom(startSentinel(), "--prune", this::failOverAndStop), "$1 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--overwrite", "--prune"})
  void aKeyThatThePromotedReplicaLacksStaysAndIsNamed(String option) throws Exception {
    String url = startSentinel();
    write(promoted, "CONFIG SET replica-read-only no", "DEL deleted");
    assertThat(importFrom(url, option, this::failOverAndStop))
        .as(run::out)
        .isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("only in this cluster: deleted in database 0");
    assertThat(here.call("MGET changed deleted")).isEqualTo("*2 $3 new $1 1");
  }

  @Test
  void anExportEndsAtTheNewMaster() throws Exception {
    RedisExport export =
        CommandLine.populateCommand(new RedisExport(), "--redis", startSentinel(), "--prune");
    write(here, "SET changed ours");

    assertThat(export.run(port(), _ -> ChangeFeed.NONE, run.terminal, false, this::failOverAndStop))
        .as(run::err)
        .isEqualTo(ExitCode.DONE);
    assertThat(promoted.call("GET changed")).isEqualTo("$4 ours");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFailoverWithinARedisClusterIsFollowed(boolean crashes) throws Exception {
    int bus = FreePorts.base();
    master = redis("--cluster-enabled yes --cluster-port " + bus);
    replica = redis("--cluster-enabled yes --cluster-port " + FreePorts.base());
    RespSocket old = rig.connect(master);
    RespSocket joining = rig.connect(replica);
    write(old, "CLUSTER ADDSLOTSRANGE 0 16383", "CLUSTER SET-CONFIG-EPOCH 1");
    write(joining, "CLUSTER MEET 127.0.0.1 %d %d".formatted(master.port, bus));
    await(
        joining, "CLUSTER REPLICATE " + old.call("CLUSTER MYID").substring("$40 ".length()), "+OK");
    fill();
    FutureTask<Integer> copy = follow(master.url());

    if (crashes) {
      master.close();
    }
    write(promoted, "CLUSTER FAILOVER TAKEOVER");
    changePromoted();

    assertShortCutover(copy);
  }

  @Test
  void sentinelsHaveALoginOfTheirOwnAndMistakesGetAdvice() throws IOException {
    String url = startSentinel().replace("//", "//:data@");
    assertThat(rig.run(ExitCode.FAILED, "import", "--redis", sentinel.url()).err())
        .contains("redis+sentinel://127.0.0.1:" + sentinel.port + "/shop");
    assertThat(rig.run(ExitCode.FAILED, "import", "--redis", url + "s").err())
        .contains("SENTINEL MASTERS");
    write(rig.connect(master), "CONFIG SET requirepass data");
    write(
        rig.connect(sentinel),
        "ACL SETUSER ann on >watch +sentinel|master +sentinel|ckquorum",
        "ACL SETUSER default >other");
    assertThat(rig.run(ExitCode.FAILED, "import", "--redis", url).err())
        .contains("NOAUTH", "--redis-sentinel-password-file");

    rig.run(
        ExitCode.DONE,
        "import",
        "--redis",
        url,
        "--once",
        "--redis-sentinel-user=ann",
        "--redis-sentinel-password-file=" + Files.writeString(temp.resolve("password"), "watch\n"));

    assertThat(here.call("GET changed")).isEqualTo("$3 old");
  }
}
