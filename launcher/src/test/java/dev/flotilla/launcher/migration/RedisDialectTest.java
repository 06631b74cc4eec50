package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.data.CopyRig.script;
import static dev.flotilla.launcher.data.CopyRig.write;
import static dev.flotilla.launcher.exit.ExitCode.DONE;
import static dev.flotilla.launcher.exit.ExitCode.FAILED;
import static dev.flotilla.launcher.migration.RedisProxy.bulk;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.data.CopyRig;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import dev.flotilla.transfer.resp.RedisReplies;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests that a live import never takes a refusal or a missing field for "there is none". */
@Tag("slow")
@Timeout(240)
final class RedisDialectTest {
  private static final Reply REFUSAL = Reply.error("NOPERM this user has no permissions");

  @TempDir private static Path temp;
  private static CopyRig rig;

  private RedisProcess redis;
  private RedisProxy proxy;
  private RespSocket source;
  private RespSocket here;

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

  @BeforeEach
  void startRedis() throws IOException {
    redis = rig.redis();
    proxy = new RedisProxy(redis);
    source = rig.connect(redis);
    here = rig.emptyCluster();
  }

  @AfterEach
  void stopRedis() throws IOException {
    proxy.close();
    rig.stopServers();
  }

  private CommandRun copy(int exitCode, String... options) {
    return rig.run(
        exitCode,
        Stream.concat(Stream.of("import", "--redis", proxy.url(), "--once"), Stream.of(options))
            .toArray(String[]::new));
  }

  private void hideInfo(String field) {
    proxy.editInfo(info -> info.replaceAll("(?m)^" + field + ":.*\r\n", ""));
  }

  private void hideStreamField(String field) {
    proxy.on(
        "XINFO",
        (command, real) -> {
          List<Reply> items = new ArrayList<>(RedisReplies.items(real));
          for (int i = items.size() - 2; command.get(1).equals("STREAM") && i >= 0; i -= 2) {
            if (RedisReplies.text(items.get(i)).matches(field)) {
              items.subList(i, i + 2).clear();
            }
          }
          return Reply.array(items);
        });
  }

  private static Reply firstItems(Reply array, int count) {
    return Reply.array(RedisReplies.items(array).stream().limit(count).toList());
  }

  private void writeStreamWithPendingEntries() throws IOException {
    script(source, "for i = 1, 5 do redis.call('xadd', 'jobs', i, 'n', i) end");
    write(source, "XGROUP CREATE jobs g 0", "XREADGROUP GROUP g ann STREAMS jobs >");
  }

  @Test
  void refusedListOfSearchIndexesFailsUnlessInfoCountsNone() {
    proxy.on("FT._LIST", (_, _) -> REFUSAL);
    assertThat(copy(FAILED).err()).contains("could not be checked", "FT._LIST", "NOPERM");
    proxy.editInfo(info -> info + "search_number_of_indexes:0\r\n");
    copy(DONE);
  }

  @Test
  void searchIndexesThatOnlyInfoCountsAreReported() {
    proxy.editInfo(info -> info + "search_number_of_indexes:2\r\n");
    assertThat(copy(FAILED).err()).contains("2 search indexes");
  }

  @Test
  void refusedListOfFunctionsFailsUnlessInfoCountsNone() {
    proxy.on("FUNCTION", (_, _) -> REFUSAL);
    copy(DONE);
    hideInfo("number_of_functions");
    assertThat(copy(FAILED).err()).contains("could not be checked", "FUNCTION LIST");
    proxy.on("FUNCTION", (_, _) -> Reply.error("ERR unknown command 'FUNCTION'"));
    copy(DONE);
  }

  @Test
  void refusedFieldExpiryIsReported() throws IOException {
    write(source, "HSET session a 1");
    hideInfo("db0");
    proxy.on("HPEXPIRETIME", (_, _) -> REFUSAL);
    proxy.on("HTTL", (_, _) -> REFUSAL);
    assertThat(copy(FAILED).err()).contains("session in database 0", "HTTL does not tell");
  }

  @Test
  void operatorMayAssertThatRefusedFeaturesAreUnused() throws IOException {
    write(source, "HSET session a 1");
    hideInfo("(db0|number_of_functions)");
    for (String command : List.of("FT._LIST", "FUNCTION", "HPEXPIRETIME", "HTTL")) {
      proxy.on(command, (_, _) -> Reply.error("ERR command is not allowed"));
    }
    assertThat(copy(FAILED).err().lines().filter(line -> line.startsWith("not copied")))
        .hasSize(3)
        .allMatch(line -> line.endsWith("--redis-assume-none"));

    assertThat(copy(DONE, "--overwrite", "--redis-assume-none").out()).contains("Equal: 1 keys");

    proxy.editInfo(info -> info + "search_number_of_indexes:2\r\nnumber_of_functions:3\r\n");
    assertThat(copy(FAILED, "--overwrite", "--redis-assume-none").err())
        .contains("2 search indexes", "3 functions");
  }

  /** A save looks like a write without a notification, until the first notification arrives. */
  @Test
  void targetIsComparedAgainAfterNotificationsWereInDoubt() throws Exception {
    write(source, "CONFIG SET notify-keyspace-events EA", "SET balance 100");
    write(source, "ACL SETUSER ann on >secret ~* &* +@read +info +select +psubscribe +ping");
    String url = redis.url().replace("//", "//ann:secret@");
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
    ConditionFactory await = Awaitility.await().atMost(Duration.ofMinutes(1));
    try {
      await.until(() -> run.out().contains("Changes follow"));
      write(source, "SAVE");
      await.until(() -> run.err().contains("has sent no notification"));
      write(here, "SET balance 0");
      write(source, "SET later 1");
      await.until(() -> here.call("EXISTS later").equals(":1"));
    } finally {
      signals.stop("Ctrl-C");
    }

    assertThat(copy.get()).as(run::err).isEqualTo(DONE);
    assertThat(here.call("GET balance")).isEqualTo("$3 100");
  }

  private static void loadLibrary(RespSocket server, String name, String function)
      throws IOException {
    String code =
        "#!lua name=%s\nredis.register_function('%s', function() return 1 end)"
            .formatted(name, function);
    assertThat(server.write(RespSocket.command("FUNCTION", "LOAD", code)).read()).endsWith(name);
  }

  @Test
  void librariesThatTheCopyCreatedAreDeletedWithTheirOriginals() throws Exception {
    write(source, "CONFIG SET notify-keyspace-events EA");
    for (String name : List.of("kept", "gone", "earlier", "oldname")) {
      loadLibrary(source, name, name);
    }
    loadLibrary(here, "earlier", "earlier");
    RedisImport command = CommandLine.populateCommand(new RedisImport(), "--redis", redis.url());
    FlotillaRedisPort into =
        new FlotillaRedisPort("redis://127.0.0.1:" + rig.port, () -> null, null);
    StopSignals signals = new StopSignals();
    CommandRun run = new CommandRun();
    FutureTask<Integer> copy =
        new FutureTask<>(
            () -> command.run(new CopyOptions(), into, run.terminal, false, () -> signals));
    Thread.ofPlatform().daemon().start(copy);
    try {
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> run.out().contains("Changes follow"));
      write(source, "FUNCTION DELETE gone", "FUNCTION DELETE earlier", "FUNCTION DELETE oldname");
      loadLibrary(source, "newname", "oldname");
    } finally {
      signals.stop("Ctrl-C");
    }

    int exitCode = copy.get();
    String libraries = here.call("FUNCTION LIST");
    write(here, "FUNCTION FLUSH");
    assertThat(libraries).doesNotContain("gone").contains("kept", "earlier", "newname");
    assertThat(exitCode).as(run::err).isEqualTo(DONE);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void streamIsReportedOnlyIfItRemembersIdempotentIds(int ids) throws IOException {
    write(source, "XADD jobs 1-0 n 1");
    proxy.on(
        "XINFO",
        (command, real) -> {
          if (!command.get(1).equals("STREAM")) {
            return real;
          }
          List<Reply> fields = new ArrayList<>(((Reply.Array) real).items());
          fields.addAll(List.of(Reply.bulk("iids-tracked"), Reply.integer(ids)));
          return Reply.array(fields);
        });

    assertThat(copy(ids == 0 ? DONE : FAILED).err().contains("changed on the way: jobs in"))
        .isEqualTo(ids > 0);
    assertThat(here.call("XLEN jobs")).isEqualTo(":1");
  }

  @Test
  void groupsArriveAlthoughTheStreamDoesNotCountThem() throws IOException {
    writeStreamWithPendingEntries();
    hideStreamField("groups");
    copy(DONE);
    assertThat(here.call("XPENDING jobs g")).isEqualTo(source.call("XPENDING jobs g"));
  }

  @Test
  void streamWithoutLastIdAndLengthIsNotTakenForEmpty() throws IOException {
    write(source, "XADD jobs 1-0 n 1");
    hideStreamField("last-generated-id|length|first-entry|entries-added");
    assertThat(copy(FAILED).err()).contains("jobs in database 0", "last-generated-id");
  }

  @Test
  void shortPagesOfPendingEntriesAreFollowed() throws IOException {
    writeStreamWithPendingEntries();
    proxy.on("XPENDING", (_, real) -> firstItems(real, 2));
    copy(DONE);
    assertThat(here.call("XPENDING jobs g")).isEqualTo(source.call("XPENDING jobs g"));
  }

  @Test
  void collectionWhosePagesEndEarlyIsNotEqual() throws IOException {
    script(source, "for i = 1, 900 do redis.call('zadd', 'ranks', i, i) end");
    proxy.on("ZRANGE", (_, real) -> firstItems(real, 300));
    assertThat(copy(FAILED).err()).contains("not copied: ranks");
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET", "PTTL"})
  void keyThatExistsButReadsAsAbsentIsReported(String command) throws IOException {
    write(source, "SET visitors 1");
    proxy.on(
        command,
        (_, _) -> command.equals("GET") ? Reply.error("WRONGTYPE no string") : Reply.integer(-2));
    assertThat(copy(FAILED).err()).contains("not copied: visitors");
  }

  @Test
  void replicaThatDoesNotReportItsLinkIsNotCurrent() {
    proxy.editInfo(info -> info.replace("role:master", "role:slave"));
    assertThat(copy(FAILED).err()).contains("its master");
  }

  @Test
  void clusterNodeIsRecognizedWithoutItsInfoField() {
    hideInfo("cluster_enabled");
    copy(DONE);
    proxy.on("CLUSTER", (_, _) -> bulk("id 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-99"));
    assertThat(copy(FAILED).err()).contains("100 of its 16,384 slots");
  }

  @Test
  void masterThatWasDemotedAndPromotedAgainIsNotPrunedAgainst() throws IOException {
    write(source, "MSET a 1 lost 2");
    AtomicBoolean hasFailedOver = new AtomicBoolean();
    proxy.on(
        "SCAN",
        (_, real) -> {
          if (here.call("EXISTS lost").equals(":1") && !hasFailedOver.getAndSet(true)) {
            write(
                source, "DEL lost", "REPLICAOF 127.0.0.1 " + FreePorts.base(), "REPLICAOF NO ONE");
            return Reply.array(List.of(bulk("0"), Reply.array(List.of(bulk("a")))));
          }
          return real;
        });
    assertThat(copy(FAILED, "--prune").err()).contains("only in this cluster: lost in database 0");
    assertThat(here.call("GET lost")).isEqualTo("$1 2");
  }
}
