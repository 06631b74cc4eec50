package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.FreePorts;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.config.ClusterConfig;
import dev.flotilla.launcher.config.LocalLayout;
import dev.flotilla.launcher.config.Overrides;
import dev.flotilla.launcher.node.StopSignals;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SupervisorTest {
  @Test
  void childrenThatEndedBeforeItBeganAreReported(@TempDir Path temp)
      throws IOException, InterruptedException {
    DataDirectory directory = new DataDirectory(temp);
    ClusterConfig config =
        directory.prepare(new LocalLayout(FreePorts.base(), 1, 1), Overrides.none());
    ProcessCluster cluster =
        new ProcessCluster(config, directory.configFile(), List.of(), List.of(), Path.of("false"));
    cluster.start();
    await().until(() -> cluster.pidOf("n1") == 0 && cluster.pidOf(RunningCluster.BALANCER) == 0);
    CommandRun run = new CommandRun();
    StopSignals signals = new StopSignals();

    try (Supervisor supervisor =
        new Supervisor(directory, config, cluster, run.terminal, signals, null)) {
      supervisor.start();
      assertThat(run.err())
          .contains("ended with exit code 1", "with: false node --cluster", "with: false balancer");
      assertThat(signals.await()).isEqualTo(Supervisor.ALL_ENDED);
      assertThat(ProcessFile.read(temp).orElseThrow().processes()).isTrue();
    }

    assertThat(ProcessFile.read(temp)).isEmpty();
  }
}
