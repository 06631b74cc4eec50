package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowingConsumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades real processes from the previous release to this one with {@code flotilla restart},
 * under load from the old client and the new one. No request may fail.
 */
final class RollingUpgradeIT {
  @TempDir Path temp;
  @AutoClose private UpgradedCluster cluster;
  @AutoClose private RedisOrders orders;
  private RedisCollections collections;

  /**
   * Transactions and Redis commands work with any mix of old and new balancers and nodes, and their
   * data remains usable after a rollback. At the end, every key is verified in the cluster and in
   * the backups that either release took. The earlier release must also restore the one that this
   * release took before finalizing, or a rollback would lose it.
   */
  @Test
  void forwardBackForwardAndFinalize() throws Exception {
    Release old = Release.previous();
    String version = Levels.release(Levels.MINIMUM);
    String level = Integer.toString(Levels.MINIMUM);
    cluster = new UpgradedCluster(ClusterBuilder.in(temp).redisPort(), old);
    cluster.found();
    awaitBalancer("g5");
    String token = addUser();
    ClusterSecret.follow(cluster.config().secretFile()).createIfAbsent();
    String url = "http://" + cluster.balancerAddress();
    int port = cluster.config().balancer().redis().listen().port();
    collections = new RedisCollections(port, "ann", token);
    orders = new RedisOrders(port, "ann", token);
    List<Backup> backups = new ArrayList<>();
    Backup beforeFinalizing;
    try (ClientApplication oldDirect = everyOperation(old, cluster.grpcAddress(1));
        ClientApplication newDirect = everyOperation(Release.THIS, cluster.grpcAddress(1));
        ClientApplication oldWithToken = everyOperation(old, url, token);
        ClientApplication newWithToken = everyOperation(Release.THIS, url, token);
        NumberedRequests http = new NumberedRequests(url, token);
        TransactionsAndLevel transactions = new TransactionsAndLevel(cluster, url, token)) {
      RetriedRequests retries =
          new RetriedRequests(
              http, List.of(oldDirect, newDirect), List.of(oldWithToken, newWithToken));
      ThrowingConsumer<String> assertAllWorks =
          stage -> {
            http.awaitBalancer();
            collections.growAndCheck();
            orders.awaitProgress();
            transactions.assertWorks();
            retries.beginAndRepeatAll(stage);
          };
      assertAllWorks.accept("old");
      backups.add(backUp(old, "old"));

      // On Kubernetes, the balancers are upgraded before the nodes.
      cluster.restartBalancer(Release.THIS);
      cluster.install(Release.THIS);
      cluster.roll("n1");
      assertThat(cluster.run(1, "upgrade", "finalize"))
          .contains("n2 runs release " + version, "Nothing was changed");
      for (int leader : List.of(1, 2)) {
        cluster.makeLeader("g1", leader, UpgradedCluster.PATIENCE);
        cluster.makeLeader("g5", leader, UpgradedCluster.PATIENCE);
        assertAllWorks.accept("mixed-" + leader);
      }
      cluster.run(0, "verify", "--timeout", "2m");
      cluster.roll("n2", "n3");
      cluster.assertRunning(level);
      assertAllWorks.accept("new");
      beforeFinalizing = backUp(Release.THIS, "new");
      backups.add(beforeFinalizing);

      cluster.restartBalancer(old);
      cluster.install(old);
      cluster.rollByTwoOperators();
      cluster.assertRunning(level);
      assertAllWorks.accept("back");
      backups.add(backUp(old, "back"));
      cluster.run(0, "verify", "--timeout", "2m");

      cluster.install(Release.THIS);
      cluster.restartByHand("n1");
      cluster.roll("n2", "n3");
      assertAllWorks.accept("forward");
      assertThat(cluster.run(1, "upgrade", "finalize"))
          .contains("the balancer at", "release " + version, "--force");
      cluster.restartBalancer(Release.THIS);
      awaitOnlyTheNewBalancer();
      // From now on, the nodes refuse programs without a token or the secret.
      cluster.stopLoad();
      retries.omitDirectPrograms();
      finalizeUpgrade();
      assertAllWorks.accept("finalized");
      backups.add(backUp(Release.THIS, "finalized"));
    }
    PlainKeys finalized = PlainKeys.read(cluster.config());
    int stored = orders.stop();
    assertThat(readRedisKeys(port, token, collections.size())).isEqualTo(stored);
    finalized.assertBetween(backups.getFirst().after().keys(), PlainKeys.read(cluster.config()));
    assertEndsWholeAndRefuses(old);
    cluster.processes().forEach(ServerProcess::kill);
    for (Backup backup : backups) {
      assertRestores(backup, token);
    }
    assertRestoresWith(old, beforeFinalizing, token);
  }

  /** Verifies every key through a Redis port, and returns the number of orders. */
  private int readRedisKeys(int port, String token, int elements) throws IOException {
    int count = orders.readAll(port);
    collections.assertHolds(port, elements);
    try (RespSocket redis = new RespSocket(new Socket(), port)) {
      assertThat(redis.call("AUTH ann " + token)).isEqualTo("+OK");
      assertThat(redis.call("KEYS *"))
          .startsWith("*" + (count + RedisOrders.COLLECTIONS + RedisCollections.KEYS) + " ");
    }
    return count;
  }

  /** The contents are the number of orders, the size of each collection, and the other keys. */
  private record Contents(int orders, int elements, PlainKeys keys) {}

  /** A backup under load must lie between the cluster's contents before and after it. */
  private record Backup(Path target, Contents before, Contents after) {}

  private Contents contents() {
    return new Contents(
        orders.awaitProgress(), collections.size(), PlainKeys.read(cluster.config()));
  }

  private Backup backUp(Release release, String name) throws Exception {
    Path target = temp.resolve("backup-" + name);
    Contents before = contents();
    Release.Ran ran =
        release.run("backup", "create", target.toString(), "-c", cluster.file().toString());
    assertThat(ran.exitCode()).as(ran.output()).isZero();
    return new Backup(target, before, contents());
  }

  private ClusterBuilder emptyCluster() throws IOException {
    return ClusterBuilder.in(Files.createTempDirectory(temp, "restored"))
        .named("upgraded")
        .withoutBootstrap()
        .nodes(1)
        .group("g1", "n1")
        .redisPort();
  }

  private void assertRestores(Backup backup, String token) throws IOException {
    ClusterBuilder builder = emptyCluster();
    String file = builder.file().toString();
    try (InJvmCluster restored = builder.inThisJvm()) {
      CommandRun run = new CommandRun();
      assertThat(run.run("restore", backup.target().toString(), "--open", "-c", file))
          .as(run::err)
          .isZero();
      assertHolds(restored.config(), backup, token);
    }
  }

  /** The command, the node and the balancer all run the earlier release. */
  private void assertRestoresWith(Release old, Backup backup, String token) throws Exception {
    try (ProcessCluster restored = emptyCluster().release(old).processes()) {
      restored.node(1).start();
      String target = backup.target().toString();
      String file = restored.file().toString();
      Release.Ran ran = old.run("restore", target, "--open", "--timeout", "2m", "-c", file);
      assertThat(ran.exitCode()).as(ran.output()).isZero();
      restored.balancer().start();
      assertHolds(restored.config(), backup, token);
    }
  }

  private void assertHolds(ClusterConfig restored, Backup backup, String token) throws IOException {
    int port = restored.balancer().redis().listen().port();
    assertThat(readRedisKeys(port, token, backup.before().elements()))
        .isBetween(backup.before().orders(), backup.after().orders());
    PlainKeys.read(restored).assertBetween(backup.before().keys(), backup.after().keys());
  }

  /** Turns access control on, and returns the token of a user who may use all keys. */
  private String addUser() {
    cluster.run(0, "access", "grant", "keys", "--read-all", "--write-all");
    String added = cluster.run(0, "access", "add-user", "ann", "--role", "keys", "-o", "json");
    cluster.run(0, "access", "enable");
    return Json.MAPPER.readTree(added).path("token").asString();
  }

  private ClientApplication everyOperation(Release release, String... arguments)
      throws IOException {
    Path output = Files.createTempFile(temp, "every-operation", ".out");
    return new ClientApplication(release, output, "EveryOperation.java", arguments);
  }

  private void awaitBalancer(String group) {
    Awaitility.await("the balancer serves")
        .atMost(UpgradedCluster.PATIENCE)
        .untilAsserted(() -> assertThat(cluster.run(0, "groups")).contains(group));
    cluster.run(0, "set", "through", "the balancer");
  }

  private void awaitOnlyTheNewBalancer() {
    Awaitility.await("only the new balancer is there")
        .atMost(UpgradedCluster.PATIENCE)
        .until(
            cluster::report,
            found -> found.path("obstacles").isEmpty() && found.path("balancers").size() == 1);
  }

  private void finalizeUpgrade() throws Exception {
    String[] command = {"upgrade", "finalize"};
    assertThat(cluster.run(0, command)).contains("Finalized");
    assertThat(cluster.run(0, command)).contains("already");
    cluster.assertRunning(Integer.toString(Levels.NEWEST));
    assertThat(cluster.report().path("level").asInt()).isEqualTo(Levels.NEWEST);
  }

  private void assertEndsWholeAndRefuses(Release old) throws Exception {
    cluster.run(0, "verify", "--timeout", "2m");
    cluster.node(1).stop();
    var before = RecordedData.checksums(cluster.folder(1));
    assertThat(old.run("node", "n1", "-c", cluster.file().toString()).output())
        .contains("keep this folder");
    assertThat(RecordedData.checksums(cluster.folder(1))).isEqualTo(before);
  }
}
