package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SupervisorTest {
  @ParameterizedTest
  @CsvSource({
    "exit 3, 0, ran out of memory, false",
    "kill -9 $$, 0, was killed (signal 9). Its log, false",
    "kill -9 $$, 2, probably by the kernel, true"
  })
  void aDeathForLackOfMemoryIsNamed(
      String end, long kernelKills, String message, boolean logged, @TempDir Path temp)
      throws IOException, InterruptedException {
    Path child = Files.writeString(temp.resolve("child"), "#!/bin/sh\n" + end + "\n");
    assertThat(child.toFile().setExecutable(true)).isTrue();
    DataDirectory directory = new DataDirectory(Files.createDirectory(temp.resolve("data")));
    ClusterConfig config =
        directory.prepare(new LocalLayout(FreePorts.base(), 1, 1), Overrides.none());
    CommandRun run = new CommandRun();
    StopSignals signals = new StopSignals();
    AtomicLong kills = new AtomicLong(7);
    try (Supervisor supervisor =
        new Supervisor(
            directory,
            config,
            Map.of(),
            run.terminal,
            signals,
            ProcessFile.PortProblems.NONE,
            kills::get)) {
      kills.addAndGet(kernelKills);
      supervisor.start(new Supervisor.ChildCommands(child.toString(), List.of(), List.of()));
      assertThat(signals.await()).isEqualTo("every process ended");
      assertThat(signals.hasFailed()).isTrue();
    }

    assertThat(run.err()).contains(message);
    Path log = config.logDirectory().resolve("n1.log");
    assertThat(Files.exists(log) && Files.readString(log).contains("event=out-of-memory"))
        .isEqualTo(logged);
  }

  @Test
  void childrenThatEndAtOnceAreReported(@TempDir Path temp)
      throws IOException, InterruptedException {
    DataDirectory directory = new DataDirectory(temp);
    ClusterConfig config =
        directory.prepare(new LocalLayout(FreePorts.base(), 1, 1), Overrides.none());
    CommandRun run = new CommandRun();
    StopSignals signals = new StopSignals();

    try (Supervisor supervisor =
        new Supervisor(
            directory,
            config,
            Map.of(),
            run.terminal,
            signals,
            ProcessFile.PortProblems.NONE,
            () -> 0)) {
      supervisor.start(new Supervisor.ChildCommands("false", List.of(), List.of()));
      assertThat(signals.await()).isEqualTo("every process ended");
      assertThat(signals.hasFailed()).isTrue();
      assertThat(supervisor.hasChildExited()).isTrue();
      assertThat(run.err())
          .contains("ended with exit code 1", "with: false node --cluster", "with: false balancer");
      assertThat(ProcessFile.read(temp).orElseThrow().processes()).isTrue();
    }

    assertThat(ProcessFile.read(temp)).isEmpty();
  }
}
