package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.SeaweedServer;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The commands for backups as processes, with a real cluster and a real S3 server. */
final class BackupIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir static Path temp;

  private static TestCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = ClusterBuilder.in(temp.resolve("data")).up("--groups", "1");
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  /** Runs in this JVM, which is quicker where no plugin is needed. */
  private static CommandRun inJvm(int exitCode, String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments)).as(() -> run.out() + run.err()).isEqualTo(exitCode);
    return run;
  }

  private static void set(String key) {
    inJvm(
        ExitCode.DONE, "set", key, "a value that is secret", "-c", cluster.directory().toString());
  }

  private static JsonNode restorable(Path target) {
    CommandRun run = new CommandRun();
    run.run("backup", "list", target.toString(), "-o", "json");
    return Json.MAPPER.readTree(run.out()).path("generations").path(0).path("restorable");
  }

  private static void awaitArchived(Path target, Path log) {
    Instant now = Instant.now();
    try {
      await()
          .atMost(PATIENCE)
          .until(() ->
              restorable(target)
                  .valueStream()
                  .anyMatch(range -> Instant.parse(range.path("to").asString()).isAfter(now)));
    } catch (RuntimeException e) {
      throw new AssertionError(contentOf(log.toFile()), e);
    }
  }

  @Test
  void theServiceOutlivesItsTargetAndAKill() throws Exception {
    Path disk = Files.createDirectory(temp.resolve("disk"));
    Path target = Files.createSymbolicLink(temp.resolve("target"), disk);
    Path log = temp.resolve("run.log");
    String[] command =
        "backup run %s -c %s --spool %s --cut-every 300ms"
            .formatted(target, cluster.directory(), temp.resolve("spool"))
            .split(" ");
    Process agent = TestCluster.begin(log, command);
    try {
      awaitArchived(target, log);

      relink(target, Files.createFile(temp.resolve("no folder")));
      await()
          .atMost(PATIENCE)
          .until(() -> Files.readString(log).contains("uploading the log has failed"));
      IntStream.range(0, 10).forEach(i -> set("while-down-" + i));
      agent.destroyForcibly().waitFor();
      relink(target, disk);

      agent = TestCluster.begin(log, command);
      awaitArchived(target, log);
      assertThat(restorable(target)).as("one range without a gap").hasSize(1);
      agent.destroy();
      assertThat(agent.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(agent.exitValue()).isZero();
      assertThat(log).content().contains("stopped; the archive has all").doesNotContain("gap");
    } finally {
      agent.destroyForcibly();
    }
    assertThat(inJvm(ExitCode.DONE, "backup", "verify", "--deep", target.toString()).out())
        .contains("Intact: 1 backup");

    try (Stream<Path> files = Files.walk(disk)) {
      Path object =
          files.filter(file -> file.getParent().endsWith("objects")).findFirst().orElseThrow();
      Files.delete(object);
      assertThat(inJvm(ExitCode.FAILED, "backup", "verify", target.toString()).out())
          .contains(disk.relativize(object) + " is missing");
    }
  }

  @Test
  void aSecondBackupSharesTheFilesOfTheFirst() {
    byte[] random = new byte[200_000];
    new Random(1).nextBytes(random);
    String data = cluster.directory().toString();
    inJvm(ExitCode.DONE, "set", "large", HexFormat.of().formatHex(random), "-c", data);
    String[] create = {
      "backup", "create", temp.resolve("twice").toString(), "-c", data, "-o", "json"
    };
    JsonNode first = Json.MAPPER.readTree(inJvm(ExitCode.DONE, create).out());
    set("small");
    JsonNode second = Json.MAPPER.readTree(inJvm(ExitCode.DONE, create).out());
    assertThat(second.path("bytes").asLong()).isGreaterThan(random.length);
    assertThat(second.path("sentBytes").asLong()).isLessThan(first.path("sentBytes").asLong() / 5);
  }

  private static void relink(Path link, Path to) throws IOException {
    Files.move(
        Files.createSymbolicLink(link.resolveSibling("next"), to),
        link,
        StandardCopyOption.ATOMIC_MOVE);
  }

  @Test
  void anEncryptedBackupGoesThroughS3IntoNodesThatLoadNeitherLibrary() throws Exception {
    Optional<Path> program = SeaweedServer.find();
    assumeTrue(program.isPresent(), SeaweedServer.MISSING);
    String target = "s3://" + SeaweedServer.BUCKET + "/prod";
    Path key = temp.resolve("key");
    Path wrongKey = temp.resolve("wrong");
    set("saved");
    try (SeaweedServer server = new SeaweedServer(program.get(), temp.resolve("s3"))) {
      run(server, ExitCode.DONE, "backup key create " + key);
      run(server, ExitCode.DONE, "backup key create " + wrongKey);
      String create =
          "backup create %s -c %s --s3-region %s --key "
              .formatted(target, cluster.directory(), SeaweedServer.REGION);
      assertThat(run(server, ExitCode.DONE, create + key).lines())
          .singleElement()
          .asString()
          .contains("is complete");
      assertThat(run(server, ExitCode.FAILED, create + wrongKey)).contains("Wrong key");

      Path restored = temp.resolve("restored");
      Path log = temp.resolve("up.log");
      Process up =
          begin(
              server,
              log,
              "up --groups 1 --restore %s --key %s --data-dir %s --base-port %d"
                  .formatted(target, key, restored, FreePorts.base()));
      try {
        await()
            .atMost(PATIENCE.multipliedBy(2))
            .until(() -> !up.isAlive() || Files.readString(log).contains("Ready in"));
        assertThat(log).content().contains("Ready in");
        assertThat(inJvm(ExitCode.DONE, "get", "saved", "-c", restored.toString()).out())
            .contains("is secret");
        assertThat(openFiles(up))
            .anyMatch(file -> file.contains("flotilla-server-"))
            .noneMatch(file -> file.contains("backup-plugins"));
      } finally {
        up.destroy();
        if (!up.waitFor(20, TimeUnit.SECONDS)) {
          up.destroyForcibly();
        }
      }
    }
  }

  @Test
  void aSecureStartFromABackupWithoutUsersLeavesARootToken() throws Exception {
    String target = temp.resolve("without-users").toString();
    String restored = temp.resolve("secure").toString();
    set("open");
    inJvm(ExitCode.DONE, "backup", "create", target, "-c", cluster.directory().toString());
    String start =
        "start --groups 1 --nodes-per-group 1 --secure --restore %s --data-dir %s --base-port %d"
            .formatted(target, restored, FreePorts.base());
    try {
      Release.Ran started = TestCluster.run(List.of(start.split(" ")));

      assertThat(started.exitCode()).as(started.output()).isEqualTo(ExitCode.DONE);
      assertThat(Path.of(restored)).isDirectoryRecursivelyContaining("glob:**/root.token");
      assertThat(inJvm(ExitCode.DONE, "get", "open", "-c", restored).out()).contains("is secret");
    } finally {
      TestCluster.run(List.of("stop", "--data-dir", restored));
    }
  }

  private static List<String> openFiles(Process process) throws IOException {
    List<String> files = new ArrayList<>();
    try (DirectoryStream<Path> links =
        Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/fd"))) {
      for (Path link : links) {
        try {
          files.add(Files.readSymbolicLink(link).toString());
        } catch (NoSuchFileException _) {
          // It was closed meanwhile.
        }
      }
    }
    return files;
  }

  private static Process begin(SeaweedServer server, Path output, String command)
      throws IOException {
    return TestCluster.begin(output, server.environment(), command.split(" "));
  }

  private static String run(SeaweedServer server, int exitCode, String command) throws Exception {
    Path output = temp.resolve("command.log");
    Process process = begin(server, output, command);
    try {
      assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).as(command).isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isEqualTo(exitCode);
      return Files.readString(output);
    } finally {
      process.destroyForcibly();
    }
  }
}
