package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.upgrade.NodeDirectory;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileOwnersTest {
  private static final ClusterConfig PACKAGED =
      ClusterYaml.read(Path.of("../deploy/packages/cluster.yaml"), Overrides.none());

  private static final Path UNIT = Path.of("/usr/lib/systemd/system/flotilla-node@.service");

  private final Map<Path, String> owners = new HashMap<>(Map.of(UNIT, "root"));
  private final Map<Path, String> ownersOfNewFiles = new HashMap<>();
  private final Set<Path> readable = new HashSet<>();

  @TempDir private Path folder;

  private FileOwners as(String user) {
    return new FileOwners(
        user,
        file -> Optional.ofNullable(owners.get(file)),
        directory -> Optional.of(ownersOfNewFiles.getOrDefault(directory, user)),
        (file, mode) ->
            user.equals("root")
                || user.equals(owners.get(file))
                || (mode == AccessMode.READ && readable.contains(file)));
  }

  private static String refusal(ThrowingCallable check) {
    CommandFailure failure = catchThrowableOfType(CommandFailure.class, check);
    assertThat(failure.exitCode()).isEqualTo(ExitCode.BAD_CONFIGURATION);
    return failure.text() + " " + failure.advice();
  }

  @Test
  void onAServerOnlyTheServiceMayRunEvenBeforeItsFirstStart() throws IOException {
    owners.put(PACKAGED.directory(), "flotilla");
    as("flotilla").checkNode(PACKAGED, PACKAGED.node(1));
    for (String user : new String[] {"root", "ann"}) {
      assertThat(refusal(() -> as(user).checkNode(PACKAGED, PACKAGED.node(1))))
          .contains("belongs to flotilla", "systemctl start flotilla-node@n1");
    }
    assertThat(refusal(() -> as("root").checkBalancer(PACKAGED, "balancer")))
        .endsWith("systemctl start flotilla-balancer");
  }

  @Test
  void theServiceSaysHowToGetItsFilesBack() {
    owners.put(PACKAGED.node(1).directory(), "flotilla");
    owners.put(PACKAGED.node(1).directory().resolve("LAYOUT"), "root");
    assertThat(refusal(() -> as("flotilla").checkNode(PACKAGED, PACKAGED.node(1))))
        .contains("n1/LAYOUT, which belongs to root")
        .endsWith("chown -R flotilla: /var/lib/flotilla && systemctl start flotilla-node@n1");
  }

  @Test
  void rootMayKeepItsOwnDataInAnotherUsersVolume() throws IOException {
    ClusterConfig local = new LocalLayout(8_080, 1, 1).config("c", folder);
    owners.put(folder, "ann");
    as("root").checkLocalCluster(folder);
    as("root").checkNode(local, local.node(1));

    owners.put(folder.resolve("LOCK"), "ann");
    assertThat(refusal(() -> as("root").checkLocalCluster(folder))).contains("sudo -u ann");
  }

  @Test
  void rootMayStartInAContainerThatHasTheServicesDirectories() throws IOException {
    owners.putAll(Map.of(PACKAGED.directory(), "flotilla", PACKAGED.logDirectory(), "flotilla"));
    assertThat(refusal(() -> as("root").checkBalancer(PACKAGED, "balancer"))).contains("systemctl");

    owners.remove(UNIT);
    as("root").checkNode(PACKAGED, PACKAGED.node(1));
    as("root").checkBalancer(PACKAGED, "balancer");

    owners.put(PACKAGED.node(1).directory().resolve("LOCK"), "flotilla");
    assertThat(refusal(() -> as("root").checkNode(PACKAGED, PACKAGED.node(1))))
        .doesNotContain("systemctl")
        .endsWith("chown -R root: /var/lib/flotilla/n1");
  }

  @Test
  void rootMayRestartOnAFileSystemThatMapsItsFilesToAnotherUser() {
    owners.put(folder.resolve("LOCK"), "nobody");
    assertThat(refusal(() -> as("root").checkLocalCluster(folder))).contains("belongs to nobody");

    ownersOfNewFiles.put(folder, "nobody");
    as("root").checkLocalCluster(folder);
  }

  @Test
  void tablesNeedOnlyBeReadableButTheLogMustBeWritable() throws IOException {
    ClusterConfig local = new LocalLayout(8_080, 1, 1).config("c", folder);
    Path directory = local.node(1).directory();
    readable.add(
        Files.createFile(Files.createDirectories(directory.resolve("groups")).resolve("1.sst")));
    readable.forEach(file -> owners.put(file, "root"));
    as("1000").checkNode(local, local.node(1));

    readable.add(Files.createDirectory(directory.resolve("wal")));
    readable.forEach(file -> owners.put(file, "root"));
    assertThat(refusal(() -> as("1000").checkNode(local, local.node(1))))
        .endsWith("chown -R 1000 " + directory);
  }

  @Test
  void oneForeignFileDeepInAGroupIsFoundButAStrayFileIsIgnored() throws IOException {
    ClusterConfig local = new LocalLayout(8_080, 1, 1).config("c", folder);
    Path state = Files.createDirectories(local.node(1).directory().resolve("groups/g1/state"));
    owners.put(Files.createFile(local.node(1).directory().resolve("notes.txt")), "root");
    as("ann").checkNode(local, local.node(1));

    owners.put(Files.createFile(state.resolve("000012.sst")), "root");
    assertThat(refusal(() -> as("ann").checkNode(local, local.node(1))))
        .contains(
            "000012.sst, which belongs to root", "chown -R ann: " + local.node(1).directory());
  }

  @Test
  void aDeniedAccessDuringTheStartIsNoDiskFailure() {
    ServerException failure =
        NodeDirectory.startupFailure(
            PACKAGED.node(1), new AccessDeniedException(folder.toString()));
    assertThat(failure.reason()).isEqualTo(ServerException.Reason.CONFIGURATION);
    assertThat(failure.text()).contains("permission denied", "belongs to");
    assertThat(failure.advice()).contains("chown").doesNotContain("disk");
  }
}
