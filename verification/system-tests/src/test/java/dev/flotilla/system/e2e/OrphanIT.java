package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the launcher ends, all processes of its cluster end, including those started later. */
class OrphanIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  @TempDir private Path directory;

  @Test
  void childrenEndByThemselvesWhenTheirSupervisorIsKilled() throws IOException {
    try (TestCluster cluster = startOneNode()) {
      ProcessFile file = cluster.file();
      List<Long> children = new ArrayList<>();
      file.nodes().forEach(node -> children.add(node.pid()));
      children.add(file.balancer().pid());
      cluster.killSupervisor();
      Awaitility.await("children gone")
          .atMost(Duration.ofSeconds(20))
          .until(() ->
              children.stream()
                  .noneMatch(
                      pid -> ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent()));
      // The next start finds the folder free and replaces the file the killed one left.
      cluster.up();
      assertThat(cluster.file().launcherPid()).isNotEqualTo(file.launcherPid());

      ProcessHandle node = ProcessHandle.of(pid(cluster, "n1")).orElseThrow();
      inThisJvm(cluster, "chaos", "kill", "n1");
      Awaitility.await("n1 killed").atMost(MAX_WAIT).until(() -> !node.isAlive());
    }
  }

  @Test
  void restartedAndJoinedNodesEndWhenTheLauncherIsKilled() throws Exception {
    try (TestCluster cluster = startOneNode()) {
      cluster.join("n2", "g1");
      assertThat(cluster.command("chaos", "restart", "n1").exitCode()).isZero();
      cluster.awaitListed("n2");
      cluster.awaitLeaderOf("g1");
      cluster.killSupervisor();
      Awaitility.await("no process left")
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> assertThat(processes()).isEmpty());
    }
  }

  @Test
  void nodesThatAreStartingOrPausedAreGoneWhenTheLauncherHasStopped() throws Exception {
    try (TestCluster cluster = startOneNode()) {
      cluster.join("n2", "g1");
      cluster.awaitListed("n2");
      inThisJvm(cluster, "chaos", "pause", "n2");
      Awaitility.await("n2 paused").atMost(MAX_WAIT).until(() -> isPaused(pid(cluster, "n2")));
      inThisJvm(cluster, "chaos", "resume", "n2");
      Awaitility.await("n2 resumed").atMost(MAX_WAIT).until(() -> !isPaused(pid(cluster, "n2")));
      inThisJvm(cluster, "chaos", "pause", "n2");
      assertThat(cluster.command("chaos", "restart", "n1").exitCode()).isZero();
      assertThat(cluster.interrupt()).isZero();
      assertThat(processes()).isEmpty();
    }
  }

  @AfterEach
  void killWhatIsLeft() {
    processes().forEach(ProcessHandle::destroyForcibly);
  }

  private TestCluster startOneNode() throws IOException {
    return ClusterBuilder.in(directory.resolve("data"))
        .up("--processes", "--groups", "1", "--nodes-per-group", "1");
  }

  private static void inThisJvm(TestCluster cluster, String... arguments) {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.addAll(List.of("--data-dir", cluster.directory().toString()));
    CommandRun run = new CommandRun();
    assertThat(run.run(words.toArray(String[]::new))).as(run::err).isZero();
  }

  private static long pid(TestCluster cluster, String node) {
    return cluster.file().node(node).orElseThrow().pid();
  }

  private static boolean isPaused(long pid) throws IOException {
    return Files.readString(Path.of("/proc/" + pid + "/status")).contains("State:\tT");
  }

  /** The processes whose command line names this test's folder. */
  private List<ProcessHandle> processes() {
    return ProcessHandle.allProcesses()
        .filter(process -> process.info().commandLine().orElse("").contains(directory + "/"))
        .toList();
  }
}
