package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.common.level.Levels;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that the backups of every release can be restored. They were created by the script {@code
 * record-backup} in {@code formats}. Replay compares state hashes, so a failure means that a
 * command's semantics have changed: never re-record such a backup.
 */
final class StoredBackupTest {
  private static final String OF_LEVEL_8 = "backup-0.7.0";

  @TempDir Path temp;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup-0.3.0",
        "backup-0.3.0-every-operation",
        "backup-0.4.0",
        "backup-0.5.0",
        "backup-0.6.0",
        "backup-0.7.0"
      })
  void itsLogReplaysToWhatItsReleaseAnswered(String name) throws IOException {
    var _ = RecordedData.unpack(name, temp);
    Map<String, String> exported = new TreeMap<>();
    Files.readAllLines(temp.resolve("keys.jsonl")).stream()
        .map(Json.MAPPER::readTree)
        .filter(line -> line.has("key"))
        .forEach(line -> exported.put(line.path("key").asString(), valueOf(line)));
    Map<String, String> replayed = new TreeMap<>();
    StringBuilder etcd = new StringBuilder();
    UnfinishedPage.Builder unfinished = UnfinishedPage.newBuilder();
    UnsweptRecords unswept = new UnsweptRecords();
    try (OpenArchive open = new TargetOptions().open(temp.resolve("target").toString());
        WorkDirectory work = new WorkDirectory(temp)) {
      RestorePoint point = open.archive().choose(new RestoreGoal.NewestCut(), (String) null);
      assertThat(point.segments()).hasSizeGreaterThan(1);
      try (ReplayedGroups groups =
          ReplayedGroups.of(open.archive(), point, work.workspace(), ProgressMeter.silent())) {
        for (Replay group : groups.all()) {
          group.auditRecords();
          if (group.isKv()) {
            keys(group, point.cut().getMillis())
                .forEach(key ->
                    replayed.put(key.getKey().toStringUtf8(), key.getValue().toStringUtf8()));
            unfinished.mergeFrom(unfinished(group, point.cut().getMillis()));
            unswept.add(group.engine());
          } else if (group.name().equals("etcd")) {
            etcd.append(asEtcdctlPrints(group));
          }
        }
      }
    }
    if (name.equals(OF_LEVEL_8)) {
      // The additional lock is that of the flush, and the additional decision that of the last DEL.
      assertThat(unfinished.getLocksList()).as("the locks at the last cut").hasSize(3);
      assertThat(unfinished.getDecisionsList()).hasSize(2);
      unswept.assertEveryKindIsStored();
    } else if (!name.startsWith("backup-0.3")) {
      assertThat(unfinished.getLocksList()).as("the locks at the last cut").hasSize(2);
      assertThat(unfinished.getDecisionsList()).hasSize(1);
    }
    exported.keySet().removeIf(RecordedRedisKeys::isWrittenAfterListing);
    replayed.keySet().removeIf(RecordedRedisKeys::isWrittenAfterListing);
    assertThat(replayed.keySet()).isEqualTo(exported.keySet());
    exported.keySet().removeIf(RecordedRedisKeys::isLarge);
    replayed.keySet().removeIf(RecordedRedisKeys::isLarge);
    assertThat(replayed).hasSizeGreaterThan(30).isEqualTo(exported);
    assertThat(etcd.toString())
        .contains("succeeded")
        .isEqualTo(Files.readString(temp.resolve("etcd.txt")));

    CommandRun restore = new CommandRun();
    String command =
        "restore %1$s/target -c %1$s/cluster.yaml --work-dir %1$s --dry-run".formatted(temp);
    assertThat(restore.run(command.split(" "))).as(restore::err).isEqualTo(ExitCode.DONE);
    assertThat(restore.out())
        .contains("ann", "shop", "from " + temp.toRealPath().resolve("target"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup-0.3.0",
        "backup-0.3.0-every-operation",
        "backup-0.4.0",
        "backup-0.5.0",
        "backup-0.6.0",
        "backup-0.7.0"
      })
  void itIsListedAndVerifiedAndStaysAsItIs(String name) throws IOException {
    var _ = RecordedData.unpack(name, temp);
    Path target = temp.resolve("target");
    var before = RecordedData.checksums(target);

    JsonNode generation = json("backup", "list", target.toString()).at("/generations/0");
    assertThat(generation.path("backups")).hasSize(1);
    assertThat(generation.path("restorable")).hasSize(1);
    assertThat(Instant.parse(generation.at("/restorable/0/to").asString()))
        .isAfter(Instant.parse(generation.at("/backups/0/time").asString()));

    CommandRun list = new CommandRun();
    assertThat(list.run("backup", "list", temp + "/./target")).isZero();
    assertThat(list.out()).contains(" stored in " + target.toRealPath());
    json("backup", "verify", target.toString(), "--deep");
    assertThat(RecordedData.checksums(target)).isEqualTo(before);
  }

  @Tag("slow")
  @Test
  void aClusterThatItRestoresGoesOnInItsTargetAndPrunesIt() throws IOException {
    var _ = RecordedData.unpack("backup-0.3.0", temp);
    String target = temp.resolve("target").toString();
    JsonNode old = json("backup", "list", target).at("/generations/0");
    ClusterBuilder builder =
        ClusterBuilder.in(temp.resolve("restored"))
            .named(old.path("cluster").asString())
            .withoutBootstrap()
            .nodes(1)
            .group("g1", "n1")
            .keyspace("etcd", 2, "n1");
    String file = builder.file().toString();
    try (InJvmCluster _ = builder.inThisJvm()) {
      assertThat(json("restore", target, "-c", file).at("/groups/0/keys").asInt())
          .isGreaterThan(30);
      assertThat(json("upgrade", "-c", file).path("level").asInt()).isEqualTo(Levels.NEWEST);

      JsonNode created = json("backup", "create", target, "-c", file);
      assertThat(json("backup", "list", target).path("generations")).hasSize(2);
      json("backup", "prune", target, "--drop", old.path("generation").asString(), "-c", file);
      assertThat(json("backup", "list", target).path("generations").findValuesAsString("id"))
          .containsExactly(created.path("id").asString());
      json("backup", "verify", target, "--deep");
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"backup-0.4.0", "backup-0.5.0", "backup-0.6.0", "backup-0.7.0"})
  void aRestoreKeepsTypedKeysAndEndsTheTransactionsOfItsCut(String name) throws Exception {
    var _ = RecordedData.unpack(name, temp);
    String target = temp.resolve("target").toString();
    ClusterBuilder builder =
        ClusterBuilder.in(temp.resolve("restored"))
            .named(json("backup", "list", target).at("/generations/0/cluster").asString())
            .withoutBootstrap()
            .nodes(1)
            .group("g1", "n1")
            .keyspace("etcd", 2, "n1")
            .redisPort();
    String file = builder.file().toString();
    try (InJvmCluster cluster = builder.inThisJvm()) {
      json("restore", target, "-c", file);
      json("access", "disable", "--token-file", temp + "/token.txt", "-c", file);
      RecordedRedisKeys typed =
          new RecordedRedisKeys(temp, cluster.config().balancer().redis().listen().port());
      Awaitility.await("the balancer serves everybody")
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(typed.ask("EXISTS hash")).isEqualTo(":1 +OK"));
      typed.assertSameReplies();
      typed.assertTheyGrow();
      if (name.equals(OF_LEVEL_8)) {
        typed.assertPagedValues();
      }
      if (!name.equals("backup-0.4.0")) {
        assertThat(json("quota", "-c", file).findValuesAsString("prefix"))
            .containsExactly("redis/15/");
      }
    }
  }

  private static String valueOf(JsonNode exported) {
    return exported.has("value_base64")
        ? ByteString.copyFrom(exported.path("value_base64").binaryValue()).toStringUtf8()
        : exported.path("value").asString("");
  }

  /** Runs a command, asserts that it succeeds, and returns its JSON output. */
  private static JsonNode json(String... words) {
    CommandRun run = new CommandRun();
    String[] command =
        Stream.concat(Stream.of(words), Stream.of("-o", "json")).toArray(String[]::new);
    assertThat(run.run(command)).as(() -> run.out() + run.err()).isZero();
    return Json.MAPPER.readTree(run.out());
  }

  private static List<KeyInfo> keys(Replay group, long millis) throws IOException {
    Query.Builder query = Query.newBuilder().setKnowsTypes(true).setIgnoresLocks(true);
    query
        .getListBuilder()
        .setLimit(1_000)
        .setMaxBytes(1 << 20)
        .setMaxValueBytes(1 << 10)
        .setFollowsMoves(true);
    return QueryResult.parseFrom(group.machine().queryOwn(query.build().toByteArray(), millis))
        .getKeysList();
  }

  private static UnfinishedPage unfinished(Replay group, long millis) throws IOException {
    Query.Builder query = Query.newBuilder();
    query.getUnfinishedBuilder().setLimit(1_000);
    return QueryResult.parseFrom(group.machine().queryOwn(query.build().toByteArray(), millis))
        .getUnfinished();
  }

  private static String asEtcdctlPrints(Replay group) throws IOException {
    var query = dev.flotilla.proto.mvcc.v1.Query.newBuilder();
    query
        .getTxnBuilder()
        .addSuccessBuilder()
        .getRequestRangeBuilder()
        .setKey(ByteString.copyFromUtf8("/"))
        .setRangeEnd(ByteString.copyFromUtf8("0"));
    return dev.flotilla.proto.mvcc.v1.QueryResult.parseFrom(
            group.machine().queryOwn(query.build().toByteArray(), 0))
        .getTxn()
        .getResponses(0)
        .getResponseRange()
        .getKvsList()
        .stream()
        .map(kv -> kv.getKey().toStringUtf8() + "\n" + kv.getValue().toStringUtf8() + "\n")
        .collect(Collectors.joining());
  }

  @Test
  void readingItsDataFindsDamageThatKeepsTheSize() throws IOException {
    var _ = RecordedData.unpack("backup-0.3.0", temp);
    String[] command = {"restore", "--describe", "--read-data", temp + "/target"};
    CommandRun whole = new CommandRun();
    assertThat(whole.run(command)).as(whole::err).isEqualTo(ExitCode.DONE);
    try (Stream<Path> files = Files.walk(temp.resolve("target"))) {
      for (Path object : files.filter(it -> it.toString().matches(".*/objects/\\w+")).toList()) {
        byte[] content = Files.readAllBytes(object);
        content[content.length - 1] ^= 1;
        Files.write(object, content);
      }
    }
    CommandRun damaged = new CommandRun();
    assertThat(damaged.run(command)).isEqualTo(ExitCode.FAILED);
    assertThat(damaged.err()).contains("is damaged");
  }
}
