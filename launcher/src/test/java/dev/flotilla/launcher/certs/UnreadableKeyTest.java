package dev.flotilla.launcher.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.Main;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the error for an unreadable key file. The commands run in a separate process, because root
 * can read any file unless it drops capabilities.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class UnreadableKeyTest {
  private static final Path SETPRIV = Path.of("/usr/bin/setpriv");

  @TempDir Path temp;

  @Test
  void aServerAndACommandNameThePermissionAndAdviseNoNewKey() throws Exception {
    ClusterConfig config =
        new DataDirectory(temp)
            .prepare(new LocalLayout(FreePorts.base(), 1, 1), true, Overrides.none());
    CertificateDirectory.createLocal(config, () -> CertificateNames.all(config));
    for (String key : List.of("balancer.key", "admin.key")) {
      Files.setPosixFilePermissions(temp.resolve("tls").resolve(key), Set.of());
    }
    for (List<String> command : List.of(List.of("balancer"), List.of("get", "a"))) {
      assertThat(run(command))
          .contains(".key: permission denied", "Keep the file")
          .doesNotContain("cert create");
    }
  }

  @Test
  void aDataDirectoryThatCannotBeEnteredIsNotTakenForAnEmptyOne() throws Exception {
    Files.createFile(Files.createDirectory(temp.resolve("tls")).resolve("admin.key"));
    Files.setPosixFilePermissions(temp, Set.of());
    try {
      assertThat(run(List.of("stop"))).contains("Permission denied", "belongs to");
    } finally {
      Files.setPosixFilePermissions(temp, PosixFilePermissions.fromString("rwx------"));
    }
  }

  private String run(List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>();
    if (Files.isReadable(temp.resolve("tls/admin.key"))) {
      assumeTrue(Files.isExecutable(SETPRIV), "root needs setpriv (util-linux) for this test");
      command.addAll(List.of(SETPRIV.toString(), "--bounding-set=-dac_override,-dac_read_search"));
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
    command.addAll(arguments);
    command.addAll(List.of("--cluster", temp.toString()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      return new String(
          process.onExit().orTimeout(2, TimeUnit.MINUTES).join().getInputStream().readAllBytes(),
          StandardCharsets.UTF_8);
    } finally {
      process.destroyForcibly();
    }
  }
}
