package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.FreePorts;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.config.ClusterConfig;
import dev.flotilla.launcher.config.LocalLayout;
import dev.flotilla.launcher.config.Overrides;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpCommandTest {
  @Test
  void freshRefusesAUsersFileBeforeItDeletesAnything(@TempDir Path folder) throws Exception {
    DataDirectory directory = new DataDirectory(folder);
    LocalLayout layout = new LocalLayout(FreePorts.base(), 1, 1);
    ClusterConfig config = directory.prepare(layout, Overrides.none());
    Path data = Files.createDirectories(config.node(1).directory());
    Path notes = Files.writeString(folder.resolve("notes.txt"), "keep");

    assertThatThrownBy(() -> UpCommand.clear(directory))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("notes.txt");
    assertThat(data).exists();
    assertThat(directory.configFile()).exists();

    Files.delete(notes);
    assertThat(UpCommand.clear(directory)).isTrue();
    assertThat(data).doesNotExist();
    assertThat(directory.prepare(layout, Overrides.none()).clusterId())
        .isNotEqualTo(config.clusterId());
  }
}
