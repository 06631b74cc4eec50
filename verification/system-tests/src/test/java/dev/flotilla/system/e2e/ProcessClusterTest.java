package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code flotilla up --processes} as the supervisor of three nodes and a balancer. The steps build
 * on each other. {@code CoreIT} tests what such a cluster does for its clients.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ProcessClusterTest {
  @TempDir private static Path directory;

  private static TestCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = ClusterBuilder.in(directory.resolve("data")).up("--processes", "--groups", "1");
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  @Test
  @Order(1)
  void theClusterFileNamesEveryProcess() {
    ProcessFile file = cluster.file();
    assertThat(file.nodes()).hasSize(3).allMatch(node -> node.pid() > 0);
    assertThat(file.nodes()).extracting(ProcessFile.NodeEntry::pid).doesNotHaveDuplicates();
    assertThat(file.balancer().pid()).isPositive();
    assertThat(file.launcherPid()).isPositive();
  }

  @Test
  @Order(2)
  void nothingAcknowledgedIsLostWhenAllAreKilledAndStartedAgain()
      throws IOException, InterruptedException {
    Ledger ledger = new Ledger(cluster.balancer());
    try (ledger) {
      ledger.start(4, "key-");
      Awaitility.await("acknowledged writes")
          .atMost(Duration.ofSeconds(120))
          .pollInterval(Duration.ofMillis(20))
          .until(() -> ledger.ackedCount() >= 300);
      cluster.killAll();
    }
    // The supervisor reports that no process is left and exits.
    assertThat(cluster.awaitEnd(Duration.ofSeconds(20))).isEqualTo(1);
    assertThat(cluster.output())
        .contains("was killed (signal 9)")
        .contains("no process of the cluster is left");
    cluster.up();
    ledger.assertNothingIsLost();
  }

  /** Shutdown has a time limit. Without the limit, Ctrl-C would wait forever for a paused node. */
  @Test
  @Order(3)
  void ctrlCEndsTheClusterWithZeroAndDoesNotWaitForANodeThatHangs()
      throws IOException, InterruptedException {
    ProcessFile before = cluster.file();
    HostTools.run("kill", "-STOP", Long.toString(before.nodes().getLast().pid()));
    assertThat(cluster.interrupt()).isZero();
    assertThat(cluster.output()).contains("Stopped in", "not everything was flushed in time");
    assertThat(ProcessFile.read(cluster.directory())).isEmpty();
    assertThat(before.nodes())
        .noneMatch(node -> ProcessHandle.of(node.pid()).filter(ProcessHandle::isAlive).isPresent());
  }
}
