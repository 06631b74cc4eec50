package dev.flotilla.system.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.txn.TxnSender.Put;
import dev.flotilla.system.txn.TxnSender.Result;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a {@link TransactionLoad} while processes are killed, nodes are partitioned, and a group is
 * added and removed. {@code -Dflotilla.txn.rounds=N} repeats the faults.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 60, unit = TimeUnit.MINUTES)
final class TransactionFaultsIT {
  private static final int ROUNDS = Integer.getInteger("flotilla.txn.rounds", 1);

  /**
   * The commits to await per phase, for each of the ten combinations of client and transaction
   * kind.
   */
  private static final int COMMITS = 2;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static TransactionCluster cluster;

  private TestReporter figures;

  @BeforeAll
  static void start() throws IOException {
    cluster = TransactionCluster.start(temp, Namespaces.orLoopback(3));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void bringBack(TestReporter reporter) {
    figures = reporter;
    cluster.bringBack();
  }

  @AfterEach
  void nothingIsLeftAndTheReplicasAgree() {
    cluster.awaitNoTransactions();
    cluster.awaitEqualHashes();
  }

  private static TransactionLoad load(String prefix) {
    return new TransactionLoad(cluster.config(), cluster.balancerAddresses(), prefix);
  }

  private void phase(TransactionLoad load, String name) {
    long start = System.nanoTime();
    int commits = load.awaitCommits(COMMITS);
    figures.publishEntry(
        name,
        "%d commits over several groups in %d ms"
            .formatted(commits, (System.nanoTime() - start) / 1_000_000));
  }

  private void finish(TransactionLoad load) throws InterruptedException {
    figures.publishEntry("history", load.finish());
    assertThat(load.answeredTwice()).as("numbers that both balancers answered").isPositive();
  }

  @Test
  @Order(1)
  void leadersAndBalancersAreKilled() throws InterruptedException {
    try (TransactionLoad load = load("kills/")) {
      phase(load, "no fault");
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < 2; i++) {
          ServerProcess leader = cluster.node(cluster.awaitLeaderOf("g" + (i + 1)));
          ServerProcess.killAll(List.of(cluster.balancers().get(i), leader));
          phase(load, "a balancer and the leader of g" + (i + 1) + " killed");
          cluster.bringBack();
        }
      }
      finish(load);
    }
  }

  @Test
  @Order(2)
  void leadersAreCutOff() throws InterruptedException {
    cluster.network().whyNotSeparate().ifPresent(why -> Assumptions.abort("no partition: " + why));
    Namespaces network = cluster.namespaces();
    try (TransactionLoad load = load("partitions/")) {
      phase(load, "connected");
      for (int round = 0; round < 2 * ROUNDS; round++) {
        String group = "g" + (1 + round % 2);
        int leader = ProcessCluster.id(cluster.awaitLeaderOf(group));
        try {
          cutOff(leader, round % 2 == 1);
          phase(load, "the leader of " + group + " cut off");
          assertThat(network.dropped(leader)).as("packets dropped").isPositive();
        } finally {
          cluster.ids().forEach(network::letThrough);
        }
        cluster.awaitHealthy();
      }
      finish(load);
    }
  }

  private static void cutOff(int node, boolean alsoFromCallers) {
    Namespaces network = cluster.namespaces();
    for (int other : cluster.ids()) {
      if (other != node) {
        network.dropFrom(other, network.address(node), 100);
        network.dropFrom(node, network.address(other), 100);
      }
    }
    if (alsoFromCallers) {
      network.dropFrom(node, network.balancers(), 100);
    }
  }

  @Test
  @Order(3)
  void aGroupIsAddedAndRemoved() throws InterruptedException {
    try (TransactionLoad load = load("moves/")) {
      phase(load, "two groups");
      for (int round = 0; round < ROUNDS; round++) {
        for (String change : List.of("add", "remove")) {
          List<Integer> owners = load.accounts().stream().map(load::groupOf).toList();
          String group = "g" + (3 + round);
          int commits = load.commitsDuring(() -> cluster.run("groups", change, group));
          figures.publishEntry("during groups " + change, commits + " commits over several groups");
          assertThat(commits).as("commits during groups %s", change).isPositive();
          phase(load, "after groups " + change);
          assertThat(load.accounts().stream().map(load::groupOf).toList()).isNotEqualTo(owners);
        }
      }
      finish(load);
    }
  }

  @Test
  @Order(4)
  void theLargestTransactionIsWholeOrNothing() {
    try (HttpClient http = SuiteSecurity.http(SuiteSecurity.Party.USER).build();
        FlotillaClient client = client(false)) {
      writeLargest("large/http/", new HttpSender(http, cluster.balancerAddresses()));
      writeLargest("large/java/", new JavaSender(client));
    }
  }

  private static void writeLargest(String prefix, TxnSender sender) {
    int count = TxnLimits.MAX_PUBLIC_OPS;
    List<String> keys = IntStream.range(count, 2 * count).mapToObj(i -> prefix + i).toList();
    int valueBytes = TxnLimits.MAX_BYTES / count - keys.getFirst().length();
    List<Put> puts =
        keys.stream()
            .map(key -> new Put(key, key + "x".repeat(valueBytes - key.length()), 0))
            .toList();
    List<Put> failing = new ArrayList<>(puts);
    failing.set(count - 1, new Put(keys.getLast(), "", 1));

    assertThat(sender.send(failing)).isEmpty();
    assertThat(sender.snapshot(keys)).containsOnly(new Result("", 0));
    assertThat(sender.send(puts)).isPresent();
    List<Result> found = sender.snapshot(keys);
    assertThat(IntStream.range(0, count))
        .allMatch(i -> found.get(i).text().equals(puts.get(i).value()));
  }

  private static FlotillaClient client(boolean throughBalancer) {
    var builder =
        SuiteSecurity.client(SuiteSecurity.url(cluster.balancerAddress()))
            .timeout(TransactionLoad.PATIENCE);
    return (throughBalancer ? builder.throughBalancers() : builder).connect();
  }

  /** Also reports how long the locks outlive the coordinator. */
  @Test
  @Order(5)
  void theLocksOfAKilledCoordinatorEnd() {
    ServerProcess coordinator = cluster.balancer();
    int pairs = 500;
    long locks = 0;
    long killedNanos = 0;
    // The kill may come too late to leave a lock. If so, retry with new transactions.
    for (int round = 0; locks == 0; round++) {
      assertThat(round).as("kills that left no lock").isLessThan(5);
      cluster.bringBack();
      try (FlotillaClient client = client(true)) {
        Awaitility.await("a lock")
            .atMost(TransactionLoad.PATIENCE)
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(1))
            .until(() -> {
              for (int i = 0; i < pairs; i++) {
                var _ =
                    client.submit(
                        Request.txn(Request.add("owed/" + i, -1), Request.add("due/" + i, 1)));
              }
              return locks() > 0;
            });
        killedNanos = System.nanoTime();
        coordinator.kill();
      }
      locks = locks();
    }
    Awaitility.await("no lock")
        .atMost(TransactionLoad.PATIENCE)
        .pollInterval(Duration.ofMillis(50))
        .until(() -> locks() == 0);
    figures.publishEntry(
        "a killed coordinator",
        "%d locks ended %d ms after the kill"
            .formatted(locks, (System.nanoTime() - killedNanos) / 1_000_000));

    cluster.bringBack();
    try (FlotillaClient client = client(false)) {
      List<String> keys =
          IntStream.range(0, 2 * pairs)
              .mapToObj(i -> (i % 2 == 0 ? "owed/" : "due/") + i / 2)
              .toList();
      var numbers = BankClients.numbers(new JavaSender(client), keys);
      assertThat(IntStream.range(0, pairs))
          .allMatch(i ->
              numbers.getOrDefault("owed/" + i, 0L) + numbers.getOrDefault("due/" + i, 0L) == 0);
    }
  }

  /** Returns the total number of locks, counting the replica with the most locks in each group. */
  private static long locks() {
    var view = cluster.view(false);
    return List.of("g1", "g2").stream()
        .mapToLong(group ->
            SuiteAdmin.replicas(view, group).mapToLong(ReplicaStatus::getLocks).max().orElseThrow())
        .sum();
  }
}
