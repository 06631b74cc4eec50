package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests restoring a backup into a cluster with lower size limits than the source cluster. */
final class RestoreLimitsTest {
  @TempDir Path temp;

  private final CommandRun run = new CommandRun();

  private int restore(String keyBytes, String valueBytes) throws IOException {
    Path file = temp.resolve("limited.yaml");
    Files.writeString(
        file,
        Files.readString(temp.resolve("cluster.yaml"))
            .replace("key-bytes: 4KiB", "key-bytes: " + keyBytes)
            .replace("value-bytes: 1MiB", "value-bytes: " + valueBytes));
    return run.run(
        "restore", temp + "/target", "--cluster=" + file, "--work-dir=" + temp, "--dry-run");
  }

  @Test
  void theRefusalNamesTheSettingsAndTheLeastValuesThatWork() throws IOException {
    var _ = RecordedData.unpack("backup-0.3.0", temp);

    assertThat(restore("1", "1")).as(run::err).isEqualTo(ExitCode.BAD_CONFIGURATION);

    assertThat(restore(advised("key"), advised("value"))).as(run::err).isEqualTo(ExitCode.DONE);
  }

  private String advised(String what) {
    return run.err().replaceFirst("(?s).*limits\\." + what + "-bytes=(\\d+).*", "$1");
  }
}
