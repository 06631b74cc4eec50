package dev.flotilla.system.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.net.Network;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.slot.Slots;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.txn.TransactionLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the client jars of earlier releases against this release's transaction locks and Redis
 * collections.
 */
final class EarlierClientsIT {
  private static final int ANCHORS = 1;
  private static final int LOCKED = 2;

  /**
   * A call that takes at least this long has waited for a lock, which the resolver releases after
   * two seconds.
   */
  private static final long WAITED_MILLIS = 500;

  @TempDir private static Path temp;

  private static InJvmCluster cluster;
  private static Network network;
  private static MetaConnection connection;
  private static FlotillaClient client;
  private static int numbers;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        ClusterBuilder.in(temp)
            .nodes(1)
            .group("g1", "n1")
            .group("g2", "n1")
            .inThisJvm()
            .awaitReady();
    network = new Network(1);
    connection = new MetaConnection(FileLayout.of(cluster.config()), network);
    client = FlotillaClient.builder(node()).timeout(UpgradedCluster.PATIENCE).connect();
  }

  @AfterAll
  static void stop() {
    try (var _ = cluster;
        var _ = network;
        var _ = connection;
        var _ = client) {
      // Closes what the set-up has opened, also if it failed halfway.
    }
  }

  private static String node() {
    return cluster.config().node(1).grpcAddress();
  }

  @ParameterizedTest
  @CsvSource({
    "0.6, direct",
    "0.6, balancer",
    "0.5, direct",
    "0.5, balancer",
    "0.4, direct",
    "0.4, balancer",
    "0.3, direct",
    "0.3, balancer",
    "0.2, direct"
  })
  void noValueIsWrongAndNoListIsShort(String version, String way) throws Exception {
    Release release = release(version);
    String balancer = cluster.config().balancer().advertise().toString();
    String address = way.equals("direct") ? node() : "http://" + balancer;
    Path output = temp.resolve(version + way + ".out");
    try (var program = new ClientApplication(release, output, "AmongLocks.java", address)) {
      for (boolean commits : List.of(true, false)) {
        // On a busy machine, the resolver may release the locks before the calls arrive.
        for (int round = 0; !meetsLocks(program, commits); round++) {
          assertThat(round).as("rounds in which a call did not wait").isLessThan(5);
        }
      }

      String prefix = version + way + "/";
      try (var load = new TransactionLoad(cluster.config(), List.of(balancer), prefix)) {
        load.awaitCommits(1);
        assertThat(program.ask("bank %saccount/ %d".formatted(prefix, load.accounts().size())))
            .isEqualTo("ok");
        load.finish();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0.3, direct", "0.3, balancer", "0.2, direct"})
  void aTypedKeyIsAnErrorAndNeverAnEmptyString(String version, String way) throws Exception {
    Release release = release(version);
    String address = way.equals("direct") ? node() : balancerUrl();
    String prefix = "typed" + version + way + "/";
    Path output = temp.resolve("typed" + version + way + ".out");
    try (var program = new ClientApplication(release, output, "AmongLocks.java", address)) {
      client.put(prefix + "a", "plain");
      assertThat(program.ask("watch " + prefix)).isEqualTo("ok");
      importHash(prefix + "h");

      for (String call : List.of("get " + prefix + "h", "list " + prefix, "names " + prefix)) {
        assertThat(program.ask(call))
            .as(call)
            .contains("NotAppliedException", "holds a Redis hash");
      }
      // A direct watch can only report that events were lost, and advises listing the keys.
      assertThat(program.ask("events " + prefix + " 1"))
          .contains(
              "NotAppliedException", way.equals("direct") ? "are gone" : "holds a Redis hash");
      assertThat(program.ask("list " + prefix + "a")).isEqualTo("[plain]");
    }
  }

  @ParameterizedTest
  @CsvSource({"0.5, direct", "0.5, balancer", "0.4, direct", "0.4, balancer"})
  void aJarSinceRelease04ListsATypedKeyAndRefusesToReadIt(String version, String way)
      throws Exception {
    String address = way.equals("direct") ? node() : balancerUrl();
    String prefix = "known" + version + way + "/";
    Path output = temp.resolve("known" + version + way + ".out");
    try (var program =
        new ClientApplication(release(version), output, "AmongLocks.java", address)) {
      client.put(prefix + "a", "plain");
      importHash(prefix + "h");

      assertThat(program.ask("get " + prefix + "h")).contains("NotAppliedException", "hash");
      assertThat(program.ask("names " + prefix)).contains(prefix + "a", prefix + "h");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.5", "0.4"})
  void anExportSinceRelease04HasTheElementsOfATypedKey(String version) throws Exception {
    String prefix = "whole" + version + "/";
    importHash(prefix + "h");

    Release.Ran export = release(version).run("export", prefix, "--cluster", balancerUrl());

    assertThat(export.exitCode()).as(export.output()).isZero();
    assertThat(export.output()).contains("\"type\":\"hash\"", "{\"field\":\"f\",\"value\":\"v\"}");
  }

  @Test
  void theExportOfRelease03FailsAtATypedKey() throws Exception {
    client.put("exported/a", "plain");
    importHash("exported/h");

    Release.Ran export = Release.ofFormat4().run("export", "exported/", "--cluster", balancerUrl());

    assertThat(export.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(export.output())
        .contains("holds a Redis hash")
        .doesNotContain("export_keys", "\"value\":\"\"");
  }

  private static Release release(String version) throws IOException, InterruptedException {
    return switch (version) {
      case "0.2" -> Release.ofFormat3();
      case "0.3" -> Release.ofFormat4();
      case "0.4" -> Release.ofFormat5();
      case "0.6" -> Release.ofFormat7();
      case "0.5" -> Release.ofFormat6();
      default -> throw new IllegalArgumentException(version);
    };
  }

  private static String balancerUrl() {
    return "http://" + cluster.config().balancer().advertise();
  }

  private static void importHash(String key) throws IOException {
    String line = "{'key':'" + key + "','type':'hash','elements':{'f':'v'}}";
    Path file = Files.writeString(temp.resolve("hash.jsonl"), line.replace('\'', '"'));
    CommandRun run = new CommandRun();
    assertThat(run.run("import", file.toString(), "--cluster", balancerUrl()))
        .as(run.err())
        .isZero();
  }

  /**
   * Acts as a coordinator that locks keys for writing, optionally commits, and then disappears.
   *
   * @return whether the transaction had the intended outcome and all of the program's calls waited
   *     for the locks
   */
  private boolean meetsLocks(ClientApplication program, boolean commits) throws IOException {
    String prefix = prefixIn(LOCKED);
    List.of("get", "list/a", "list/c", "list/d").forEach(key -> client.put(prefix + key, "old"));
    assertThat(program.ask("watch " + prefix)).isEqualTo("ok");

    Part.Builder part = Part.newBuilder();
    List.of("get", "list/b", "list/d", "put").forEach(key -> put(part, prefix + key, "new"));
    put(part, prefix + "sum", "10");
    part.addOpsBuilder().getDeleteBuilder().setKey(ByteString.copyFromUtf8(prefix + "list/c"));
    boolean committed = lock(part, commits);

    String[] answer = program.ask("meet " + prefix).split(" after ", 2);
    assertThat(answer[0])
        .isEqualTo(
            committed
                ? "[new, [a=old, b=new, d=new], true, [11, 1]]"
                : "[old, [a=old, c=old, d=old], true, [1, 1]]");
    assertThat(program.ask("events %s %d".formatted(prefix, committed ? 9 : 3)))
        .isEqualTo(
            committed
                ? "{free=[1], get=[new], list/b=[new], list/c=[deleted], list/d=[new],"
                    + " put=[new, plain], sum=[10, 11]}"
                : "{free=[1], put=[plain], sum=[1]}");
    return committed == commits && Long.parseLong(answer[1]) >= WAITED_MILLIS;
  }

  /** Returns whether the transaction has committed. */
  private static boolean lock(Part.Builder part, boolean commits) throws IOException {
    String first = prefixIn(ANCHORS);
    Attempt.Builder attempt = Attempt.newBuilder().setBallot(numbers).setAnchorSlot(slotOf(first));
    Command.Builder prepare = Command.newBuilder();
    prepare.getPrepareBuilder().setAttempt(attempt).setPart(part).setKeep(Keep.KEEP_OUTCOME);
    CommandResult prepared = send(LOCKED, prepare);
    assertThat(prepared.getLocksList()).hasSize(1);
    Command.Builder commit = Command.newBuilder().setClientIdLow(1).setSeq(numbers);
    commit
        .getCommitBuilder()
        .setAttempt(attempt)
        .setPart(put(Part.newBuilder(), first, "new"))
        .setKeep(Keep.KEEP_OUTCOME)
        .addAllLocks(prepared.getLocksList());
    return commits && send(ANCHORS, commit).getStatus() == Status.STATUS_OK;
  }

  private static Part.Builder put(Part.Builder part, String key, String value) {
    part.addOpsBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
    return part;
  }

  private static CommandResult send(int group, Command.Builder step) throws IOException {
    return CommandResult.parseFrom(
        new RouterGroupCalls(connection.router())
            .command(group, step.build().toByteString(), UpgradedCluster.PATIENCE.toNanos())
            .join());
  }

  /** Returns a prefix with a new hash tag that maps to the group. */
  private static String prefixIn(int group) {
    return IntStream.generate(() -> ++numbers)
        .mapToObj(number -> "{" + number + "}/")
        .filter(prefix -> connection.layout().slots().groupOf(slotOf(prefix)) == group)
        .findFirst()
        .orElseThrow();
  }

  private static int slotOf(String key) {
    return Slots.of(key.getBytes(UTF_8));
  }
}
