package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.raft.env.DirectoryLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunningLauncherTest {
  @TempDir Path directory;

  private void writeFile(long pid) throws IOException {
    Files.writeString(
        directory.resolve(ProcessFile.NAME),
        "{\"cluster\":\"c\",\"version\":\"1\",\"launcherPid\":"
            + pid
            + ",\"processes\":false,\"startedMillis\":1,\"configuration\":\"f\",\"nodes\":[],"
            + "\"balancer\":{\"pid\":1,\"http\":\"127.0.0.1:1\"},\"groups\":[],\"nodeArguments\":[]}");
  }

  @Test
  void aMissingDirectoryHasNoLauncherAndIsNotCreated() throws IOException {
    Path none = directory.resolve("none");
    assertThat(RunningLauncher.find(none, RunningLauncher::lockHolder)).isEmpty();
    assertThat(none).doesNotExist();
  }

  @Test
  void aStaleProcessFileWithoutALockIsIgnored() throws IOException, InterruptedException {
    writeFile(ProcessHandle.current().pid());
    new DataDirectory(directory).lock(Duration.ZERO).close();
    assertThat(RunningLauncher.find(directory, RunningLauncher::lockHolder)).isEmpty();
  }

  @Test
  void findFailsIfTheLockHolderIsNotThePidInTheProcessFile()
      throws IOException, InterruptedException {
    writeFile(4_000_000);
    try (DirectoryLock _ = new DataDirectory(directory).lock(Duration.ZERO)) {
      assertThatExceptionOfType(CommandFailure.class)
          .isThrownBy(() -> RunningLauncher.find(directory, RunningLauncher::lockHolder))
          .satisfies(failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.FAILED))
          .withMessageContaining("in use by process " + ProcessHandle.current().pid());
    }
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> RunningLauncher.find(directory, folder -> Optional.of("unknown")))
        .withMessageContaining("in use by process unknown");
  }

  @Test
  void findFailsIfTheLockHolderIsNotAVisibleProcess() throws IOException {
    // A PID from another PID namespace refers to a different process here, or to none.
    writeFile(Integer.MAX_VALUE);
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() ->
            RunningLauncher.find(
                directory, folder -> Optional.of(Integer.toString(Integer.MAX_VALUE))))
        .withMessageContaining("not a visible flotilla process");
  }

  @Test
  void aProcessCountsAsFlotillaUnlessItsArgumentsShowAnotherProgram() {
    assertThat(RunningLauncher.isFlotilla(Optional.empty())).isTrue();
    assertThat(RunningLauncher.isFlotilla(Optional.of(new String[0]))).isTrue();
    assertThat(
            RunningLauncher.isFlotilla(
                Optional.of(new String[] {"-cp", "lib/*", "dev.flotilla.launcher.Main", "up"})))
        .isTrue();
    assertThat(RunningLauncher.isFlotilla(Optional.of(new String[] {"-jar", "other.jar"})))
        .isFalse();
  }
}
