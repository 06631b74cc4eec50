package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SupervisorTest {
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
            directory, config, Map.of(), run.terminal, signals, ProcessFile.PortProblems.NONE)) {
      supervisor.start(new Supervisor.ChildCommands("false", List.of(), List.of()));
      assertThat(signals.await()).isEqualTo(Supervisor.ALL_EXITED);
      assertThat(supervisor.hasChildExited()).isTrue();
      assertThat(run.err())
          .contains("ended with exit code 1", "with: false node --cluster", "with: false balancer");
      assertThat(ProcessFile.read(temp).orElseThrow().processes()).isTrue();
    }

    assertThat(ProcessFile.read(temp)).isEmpty();
  }
}
