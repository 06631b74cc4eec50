package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.SuiteAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three node processes and a balancer, the built distribution, real disks, real {@code kill -9}.
 * One cluster for all steps, because JVMs take a while to start; the steps build on each other. The
 * fault suite does worse to such a cluster.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ProcessClusterTest {
  @TempDir private static Path directory;

  private static TestCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = TestCluster.start(directory.resolve("data"), "--processes", "--groups", "1");
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  @Test
  @Order(1)
  void theFourFormCallsAreAnsweredByteForByte() throws IOException {
    try (FormClient client = new FormClient(cluster.balancer())) {
      assertThat(client.set("mykey", "myvalue").body())
          .isEqualTo("{\"response\":\"\",\"error_code\":\"SUCCESS\"}");
      assertThat(client.get("mykey").body())
          .isEqualTo("{\"response\":\"1|myvalue\",\"error_code\":\"SUCCESS\"}");
      assertThat(client.delete("mykey").body())
          .isEqualTo("{\"response\":\"\",\"error_code\":\"SUCCESS\"}");
      assertThat(client.get("mykey").body())
          .isEqualTo("{\"response\":\"0|\",\"error_code\":\"SUCCESS\"}");
    }
  }

  @Test
  @Order(2)
  void theClusterFileNamesEveryProcess() {
    ProcessFile file = cluster.file();
    assertThat(file.nodes()).hasSize(3).allMatch(node -> node.pid() > 0);
    assertThat(file.nodes()).extracting(ProcessFile.NodeEntry::pid).doesNotHaveDuplicates();
    assertThat(file.balancer().pid()).isPositive();
    assertThat(file.launcherPid()).isPositive();
  }

  @Test
  @Order(3)
  void theOrderedKeyspaceKeepsItsHistoryWhenItsLeaderIsKilled() throws IOException {
    ByteString large = ByteString.copyFrom(new byte[(3 << 19) - 256]);
    try (EtcdGroup etcd = etcd()) {
      long first = etcd.put("greeting", ByteString.copyFromUtf8("hello"));
      etcd.put("large", large);
      String leader = cluster.awaitLeaderOf("etcd");
      cluster.kill(leader);
      assertThat(etcd.put("greeting", ByteString.copyFromUtf8("bye"))).isEqualTo(first + 2);
      assertThat(etcd.get("greeting", first)).isEqualTo(ByteString.copyFromUtf8("hello"));
      assertThat(etcd.get("large", 0)).isEqualTo(large);
      cluster.startNode(leader);
    }
    cluster.awaitCaughtUp();
  }

  private static EtcdGroup etcd() {
    return new EtcdGroup(
        ClusterYaml.read(Path.of(cluster.file().configuration()), Overrides.none()));
  }

  @Test
  @Order(4)
  void replicasOfAGroupHaveOneStateHash() {
    Awaitility.await("equal hashes")
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            List.of("g1", "etcd", "meta").stream()
                .allMatch(group ->
                    SuiteAdmin.replicas(cluster.view(true), group)
                            .map(ReplicaStatus::getStateHash)
                            .distinct()
                            .count()
                        == 1));
    Awaitility.await("the same hash over HTTP")
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            SuiteAdmin.leader(cluster.view(true), "g1")
                .filter(ProcessClusterTest::servesItsHash)
                .isPresent());
  }

  private static boolean servesItsHash(ClusterView.Member member) {
    String hash = HexFormat.of().toHexDigits(member.replica().getStateHash());
    return cluster.page(member.node().name(), "/raft/status?hash=true").orElse("").contains(hash);
  }

  @Test
  @Order(5)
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
    // The supervisor has nothing left to watch; it says so and ends.
    assertThat(cluster.awaitEnd(Duration.ofSeconds(20))).isEqualTo(1);
    assertThat(cluster.output())
        .contains("was killed (signal 9)")
        .contains("no process of the cluster is left");
    cluster.up();
    ledger.assertNothingIsLost();
    try (EtcdGroup etcd = etcd()) {
      assertThat(etcd.get("greeting", 0)).isEqualTo(ByteString.copyFromUtf8("bye"));
    }
  }

  @Test
  @Order(6)
  void ctrlCEndsTheClusterInUnderFiveSecondsWithZero() throws IOException, InterruptedException {
    ProcessFile before = cluster.file();
    long beganNanos = System.nanoTime();
    assertThat(cluster.interrupt()).isZero();
    assertThat(Duration.ofNanos(System.nanoTime() - beganNanos)).isLessThan(Duration.ofSeconds(5));
    assertThat(ProcessFile.read(cluster.directory())).isEmpty();
    assertThat(before.nodes())
        .noneMatch(node -> ProcessHandle.of(node.pid()).filter(ProcessHandle::isAlive).isPresent());
  }
}
