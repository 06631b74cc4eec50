package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.server.config.Tuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import picocli.CommandLine;

@Isolated
final class LocalRestoreTest {
  private static final String SCRIPT = "flotilla.script";

  @TempDir Path temp;

  private final @Nullable String before = System.getProperty(SCRIPT);

  /**
   * Installs a fake {@code flotilla} script that reports a damaged backup only with {@code
   * --read-data}.
   */
  @BeforeEach
  void useScript() throws IOException {
    Path script =
        Files.writeString(
            temp.resolve("flotilla"),
            """
            #!/bin/sh
            case "$*" in *--read-data=true*) echo '{"error":"a is damaged."}'; exit 1;; esac
            echo '{"cluster":"shop","keyspaces":[]}'
            """);
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    System.setProperty(SCRIPT, script.toString());
  }

  @AfterEach
  void putScriptBack() {
    if (before == null) {
      System.clearProperty(SCRIPT);
    } else {
      System.setProperty(SCRIPT, before);
    }
  }

  @Test
  void theBackupIsReadFirstOnlyIfAClusterIsToBeDeleted() throws Exception {
    LocalRestore restore = CommandLine.populateCommand(new LocalRestore(), "--restore=backups");
    DataDirectory directory = new DataDirectory(Files.createDirectory(temp.resolve("data")));
    assertThat(restore.check(directory, Tuning.DEFAULT.limits())).isNotNull();
    Files.createFile(directory.configFile());
    assertThatThrownBy(() -> restore.check(directory, Tuning.DEFAULT.limits()))
        .hasMessageContaining("is damaged");
  }
}
