package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DataDirectoryTest {
  @TempDir Path temp;

  private DataDirectory directory;

  @BeforeEach
  void setUp() throws Exception {
    Path path = Files.createDirectory(temp.resolve("data"));
    directory = new DataDirectory(path);
  }

  private ClusterConfig prepare(int basePort, int groups, int nodesPerGroup)
      throws IOException, InterruptedException {
    return directory.prepare(new LocalLayout(basePort, groups, nodesPerGroup), Overrides.none());
  }

  @Test
  void aRestartKeepsTheBalancersAccessRules() throws Exception {
    prepare(8080, 3, 3);
    Path file = directory.configFile();
    Files.writeString(
        file,
        Files.readString(file).replace("\nbalancer:\n", "\nbalancer:\n  access: users.yaml\n"));

    assertThat(prepare(9080, 3, 3).balancer().access())
        .isEqualTo(directory.path().resolve("users.yaml"));
    assertThat(file)
        .content()
        .as("so that the folder can move")
        .doesNotContain(directory.path().toString());
  }

  @ParameterizedTest
  @CsvSource({"5, 1MiB,", "5, 2MiB, 2097152", "6, 1MiB, 1048576"})
  void onlyTheDefaultLimitOfValuesThatAnEarlierReleaseWroteIsDropped(
      int format, String written, @Nullable Long kept) throws Exception {
    ClusterConfig config = prepare(8080, 1, 1);
    NioDisk disk = new NioDisk(Files.createDirectories(config.node(1).directory()));
    var _ =
        NodeIdentityFile.openOrCreate(
            disk, config.clusterId(), 1, new Random(1), List.of(), format);
    Path file = directory.configFile();
    Files.writeString(
        file,
        Files.readString(file)
            .replace("\nlimits:\n", "\nlimits:\n  value-bytes: " + written + "\n"));

    assertThat(prepare(8080, 1, 1).tuning().limits().valueBytes()).isEqualTo(kept);
  }

  @Test
  void theSecondStartKeepsTheClusterAndMayMoveItsPorts() throws Exception {
    ClusterConfig first = prepare(8080, 3, 3);
    ClusterConfig second = prepare(9080, 3, 3);
    assertThat(second.clusterId()).isEqualTo(first.clusterId());
    assertThat(second.balancer().listen().port()).isEqualTo(9080);
    assertThat(second.node(1).directory()).isEqualTo(directory.path().resolve("n1"));
  }

  @Test
  void aFirstStartThatWasKilledWhileWritingTheClusterFileCanBeRepeated() throws Exception {
    Files.writeString(directory.path().resolve("flotilla.yaml.next"), "clus");
    assertThat(prepare(8080, 1, 1).nodes()).hasSize(1);
  }

  @Test
  void noOtherUserCanReadTheData() throws Exception {
    assumeThat(temp.getFileSystem().supportedFileAttributeViews()).contains("posix");
    DataDirectory fresh = new DataDirectory(temp.resolve("some/where"));
    fresh.lock(Duration.ZERO).close();
    assertThat(Files.getPosixFilePermissions(fresh.path()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void aDifferentLayoutIsRefusedWithTheFlagsOfTheExistingOne() throws Exception {
    prepare(8080, 3, 3);
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> prepare(8080, 1, 5))
        .withMessageContaining(
            "with g1 = n1 n2 n3, g2 = n4 n5 n6, g3 = n7 n8 n9, but the flags ask for g1 = n1 n2 n3"
                + " n4 n5.")
        .satisfies(e -> {
          assertThat(e.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
          assertThat(e.advice()).contains("--groups 3 --nodes-per-group 3").contains("--fresh");
        });
  }

  /** {@code --groups 1 --nodes-per-group 1} would start the same cluster, but in a larger JVM. */
  @Test
  void theAdviceForAnExistingOneNodeClusterNamesTheSingleFlag() throws Exception {
    prepare(8080, 1, 1);
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> prepare(8080, 3, 3))
        .satisfies(e -> assertThat(e.advice()).contains("as it was (--single)"));
  }

  /** Covers data directories that were created before etcd groups existed. */
  @Test
  void aClusterWithoutAnEtcdStaysWithoutOne() throws Exception {
    ClusterConfig first = prepare(8080, 3, 3);
    assertThat(first.group("etcd")).isPresent();
    ClusterConfig without =
        new ClusterConfig(
            first.clusterId(),
            first.directory(),
            false,
            first.groups().stream().filter(group -> !group.name().equals("etcd")).toList(),
            first.nodes(),
            first.balancer().withEtcd(null),
            List.of(),
            first.security(),
            first.tuning());
    directory.update(Overrides.none(), _ -> without);
    assertThat(prepare(8080, 3, 3)).isEqualTo(without);
  }

  @Test
  void timingsEditedInTheFileSurviveAndOverridesDoNotEnterIt() throws Exception {
    prepare(8080, 1, 1);
    String edited =
        Files.readString(directory.configFile()).replace("heartbeat: 50ms", "heartbeat: 40ms");
    Files.writeString(directory.configFile(), edited);
    ClusterConfig overridden =
        directory.prepare(
            new LocalLayout(8080, 1, 1), Overrides.of(List.of("timings.heartbeat=30ms"), Map.of()));
    assertThat(overridden.tuning().raft().heartbeatNanos()).isEqualTo(30_000_000);
    assertThat(prepare(8080, 1, 1).tuning().raft().heartbeatNanos()).isEqualTo(40_000_000);
  }

  /**
   * H50: once the cluster has been ready, a node without data has lost it and must not bootstrap
   * again.
   */
  @Test
  void aClusterIsNewUntilItIsBootstrapped() throws Exception {
    assertThat(prepare(8080, 1, 3).bootstrap()).isTrue();
    assertThat(prepare(9080, 1, 3).bootstrap()).as("not ready yet").isTrue();
    directory.markBootstrapped();
    ClusterConfig later = prepare(8080, 1, 3);
    assertThat(later.bootstrap()).isFalse();
    assertThat(Files.readString(directory.configFile())).doesNotContain("bootstrap");
    directory.markBootstrapped();
    assertThat(directory.storedConfig()).contains(later);
  }

  @Test
  void aFolderWithUnrelatedFilesIsRefused() throws Exception {
    Files.writeString(directory.path().resolve("thesis.tex"), "x");
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> prepare(8080, 3, 3))
        .withMessageContaining("is not empty (it holds thesis.tex)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"lost+found/#12", ".snapshot/hourly.0", ".DS_Store", "._n1", "n2/lost+found/#12"})
  void aNewDiskCountsAsEmptyAndKeepsItsOwnFiles(String name) throws Exception {
    Path own = directory.path().resolve(name);
    Files.createDirectories(own.getParent());
    Files.createFile(own);

    directory.prepareRestore(
        new LocalLayout(8080, 1, 2), new DataDirectory.RestoreSpec("shop", List.of()));
    ClusterConfig config = prepare(8080, 1, 2);
    Path log = Files.createDirectories(config.node(2).directory().resolve("wal"));
    directory.requireOnlyDataOf(config);
    assertThat(directory.clear()).isTrue();

    assertThat(own).exists();
    assertThat(log).doesNotExist();
    directory.requireOnlyDataOf(prepare(8080, 1, 1));
  }

  @Test
  void aNodesFolderWithDataIsNotEmpty() throws Exception {
    Files.createDirectories(directory.path().resolve("n1/lost+found"));
    Files.createDirectories(directory.path().resolve("n1/wal"));
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> prepare(8080, 3, 3))
        .withMessageContaining("is not empty (it holds n1)");
  }

  @Test
  void freshDeletesOurDataAndNothingElse() throws Exception {
    ClusterConfig config = prepare(8080, 1, 2);
    Path log = Files.createDirectories(config.node(2).directory().resolve("wal")).resolve("0.log");
    Files.writeString(log, "x");
    Path other = Files.writeString(directory.path().resolve("notes.txt"), "keep");
    assertThat(directory.clear()).isTrue();
    assertThat(config.node(2).directory()).doesNotExist();
    assertThat(directory.configFile()).doesNotExist();
    assertThat(other).exists();
    assertThat(directory.clear()).isFalse();
  }
}
