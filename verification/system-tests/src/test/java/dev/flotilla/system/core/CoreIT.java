package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.e2e.FormClient;
import dev.flotilla.system.txn.TransactionLoad;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestWatcher;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs common faults and changes against one multi-process cluster with TLS and tokens, which
 * serves HTTP, Java and etcd clients. Each test starts with a healthy cluster and uses separate
 * keys, so it can also run alone. A new feature adds at most one test; {@link WrittenKeys} and
 * {@link CountingWriters} provide a verified load.
 *
 * <p>For long runs, set {@code -Dflotilla.evidence.kills=20} and {@code -Dflotilla.etcd.kills=60}.
 * {@code -Dflotilla.secure=false} disables TLS and tokens.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class CoreIT {
  private static final int KILLS = Integer.getInteger("flotilla.evidence.kills", 1);
  private static final int ETCD_KILLS = Integer.getInteger("flotilla.etcd.kills", 2);
  private static final int GROUPS = Math.min(3, KILLS);
  private static final boolean TLS = !"false".equals(System.getProperty(SuiteSecurity.PROPERTY));

  @TempDir private static Path temp;

  private static SharedCluster cluster;

  @RegisterExtension
  private final TestWatcher logsOnFailure =
      new TestWatcher() {
        @Override
        public void testFailed(ExtensionContext step, Throwable cause) {
          System.out.println(cluster.printed());
        }
      };

  @BeforeAll
  static void start() throws IOException {
    cluster = SharedCluster.start(temp.resolve("data"), GROUPS, TLS);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void awaitHealthyCluster() {
    assertThat(cluster.processes())
        .filteredOn(process -> !process.isAlive())
        .extracting(ServerProcess::name)
        .as("processes that have ended before this step")
        .isEmpty();
    cluster.awaitServing();
  }

  @Test
  @Order(10)
  void theFourFormCallsAreAnsweredByteForByte() throws IOException {
    try (FormClient client = new FormClient(cluster.balancerAddress())) {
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
  @Order(20)
  void theOrderedKeyspaceKeepsItsHistoryWhenItsLeaderIsKilled() {
    ByteString large = ByteString.copyFrom(new byte[(3 << 19) - 256]);
    try (EtcdGroup etcd = new EtcdGroup(cluster.config())) {
      long first = etcd.put("greeting", ByteString.copyFromUtf8("hello"));
      etcd.put("large", large);
      String leader = cluster.awaitLeaderOf("etcd");
      cluster.node(leader).kill();
      assertThat(etcd.put("greeting", ByteString.copyFromUtf8("bye"))).isEqualTo(first + 2);
      assertThat(etcd.get("greeting", first)).isEqualTo(ByteString.copyFromUtf8("hello"));
      assertThat(etcd.get("large", 0)).isEqualTo(large);
      cluster.bringBack(leader);
    }
  }

  @Test
  @Order(30)
  void theTimeFromALeadersDeathToTheNextSuccess(TestReporter figures) throws IOException {
    FailoverTime.measure(cluster, groupsThatLoseTheirLeader(), figures);
  }

  @Test
  @Order(40)
  void noCallFailsAndNoneTakesEffectTwice(TestReporter figures) throws InterruptedException {
    try (CountingWriters writers = new CountingWriters(cluster, "writer-")) {
      writers.awaitProgress();
      for (String group : groupsThatLoseTheirLeader()) {
        String leader = cluster.awaitLeaderOf(group);
        cluster.node(leader).kill();
        cluster.bringBack(leader);
      }
      figures.publishEntry(KILLS + " kills, " + writers.finish());
    }
  }

  private static List<String> groupsThatLoseTheirLeader() {
    return IntStream.range(0, KILLS).mapToObj(kill -> "g" + (kill % GROUPS + 1)).toList();
  }

  @Test
  @Order(50)
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void thereIsOneLeaderAndNoEventIsLost(TestReporter figures) throws InterruptedException {
    new EtcdFailover(cluster, ETCD_KILLS).underWatchers(figures);
  }

  @Test
  @Order(60)
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  @EnabledIfSystemProperty(named = "flotilla.etcd.kills", matches = "[1-9][0-9]*")
  void thereIsOneLeaderThroughAKillEveryFiveSeconds(TestReporter figures)
      throws InterruptedException {
    new EtcdFailover(cluster, ETCD_KILLS).atFullRate(figures);
  }

  @Test
  @Order(70)
  void theMajorityServesAllClientsWhileTheLeaderIsCutOff() throws Exception {
    cluster.network().whyNotSeparate().ifPresent(why -> Assumptions.abort("no partition: " + why));
    try (WrittenKeys before = new WrittenKeys(cluster, "before-the-partition-");
        CountingWriters writers = new CountingWriters(cluster, "partition-")) {
      writers.awaitProgress();
      int leader = ProcessCluster.id(cluster.awaitLeaderOfBoth());
      try (Partition partition = new Partition(cluster, leader)) {
        partition.awaitTakeover();
        writers.awaitProgress();
        try (WrittenKeys during = new WrittenKeys(cluster, "during-the-partition-")) {
          during.awaitMore(50);
          partition.heal();
          cluster.awaitCaughtUp();
          during.assertNothingIsLost();
        }
      }
      writers.finish();
      before.assertNothingIsLost();
    }
  }

  @Test
  @Order(80)
  void nothingAcknowledgedIsLostWhenAllAreKilledAndStartedAgain() throws IOException {
    try (WrittenKeys keys = new WrittenKeys(cluster, "key-")) {
      keys.awaitMore(300);
      ServerProcess.killAll(cluster.processes());
      keys.stopWriting();
      cluster.startAll();
      cluster.awaitServing();
      keys.assertNothingIsLost();
    }
  }

  @Test
  @Order(90)
  void aNewGroupTakesItsShareOfTheKeysUnderLoad() throws Exception {
    try (WrittenKeys keys = new WrittenKeys(cluster, "moved-");
        CountingWriters writers = new CountingWriters(cluster, "growth-");
        FormClient http = new FormClient(cluster.balancerAddress())) {
      keys.awaitMore(100);
      cluster.run("groups", "add", "g9");
      writers.awaitProgress();
      writers.finish();
      keys.assertNothingIsLost();
      assertThat(http.get(FailoverTime.keyOf("g9", http)).isSuccess()).isTrue();
    }
  }

  @Test
  @Order(95)
  void transactionsOverTwoGroupsAreSerializableWhenALeaderIsKilled(TestReporter figures)
      throws InterruptedException {
    cluster.run("groups", "add", "g9");
    try (TransactionLoad load =
        new TransactionLoad(cluster.config(), List.of(cluster.balancerAddress()), "txn/")) {
      load.awaitCommits(1);
      String leader = cluster.awaitLeaderOf("g9");
      cluster.node(leader).kill();
      load.awaitCommits(1);
      figures.publishEntry(load.finish());
      cluster.bringBack(leader);
    }
    cluster.awaitNoTransactions();
  }

  @Test
  @Order(100)
  void replicasOfAGroupHaveOneStateHash() {
    assertThat(cluster.awaitEqualHashes()).containsKeys("g1", "etcd", "meta");
    Awaitility.await("the same hash over HTTP")
        .atMost(SharedCluster.PATIENCE)
        .until(() ->
            SuiteAdmin.leader(cluster.view(true), "g1").filter(CoreIT::servesItsHash).isPresent());
  }

  private static boolean servesItsHash(ClusterView.Member member) {
    String hash = HexFormat.of().toHexDigits(member.replica().getStateHash());
    String address = cluster.httpAddress(member.node().id());
    return cluster.admin().page(address, "/raft/status?hash=true").orElse("").contains(hash);
  }

  /** The balancer and the clients keep running, and the user's token comes back with the data. */
  @Test
  @Order(110)
  void aBackupIsRestoredIntoEmptyNodes() throws IOException {
    String backups = temp.resolve("backups").toString();
    try (WrittenKeys keys = new WrittenKeys(cluster, "saved-");
        FlotillaClient client = cluster.client()) {
      keys.awaitMore(100);
      keys.stopWriting();
      cluster.run("backup", "create", backups);
      long lost = client.put("after-the-backup", "1");

      ServerProcess.killAll(cluster.nodes());
      for (int id : cluster.ids()) {
        FileTree.delete(cluster.folder(id));
        cluster.node(id).start();
      }
      cluster.awaitAllAnswer();
      cluster.run(
          TLS ? new String[] {"restore", backups} : new String[] {"restore", backups, "--open"});
      cluster.awaitServing();

      keys.assertNothingIsLost();
      assertThat(client.get("after-the-backup")).isEmpty();
      assertThat(client.put("after-the-backup", "2"))
          .as("revisions never repeat")
          .isGreaterThan(lost);
      cluster.awaitEqualHashes();
    }
  }
}
