package dev.flotilla.system.upgrade;

import static dev.flotilla.system.upgrade.UpgradedCluster.PATIENCE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Nodes of the previous release and of this build reach the same state hash when a new balancer
 * combines concurrent writes. The cluster keeps the default limits of its logs, so every replica
 * applies every entry itself, and no snapshot hides a difference.
 */
final class MixedNodesIT {
  private static final int NEW_NODE = 1;
  private static final int OLD_NODE = 2;
  private static final int CONNECTIONS = 64;
  private static final int ROUNDS = 10;

  /**
   * The upper bound on commits. Without group commit, each request would need one, which exceeds
   * this bound.
   */
  private static final long MOST_COMMITS = CONNECTIONS * ROUNDS * 9L / 10;

  /**
   * A request type and the number of keys that it sets. The keys alternate between the two groups.
   */
  private enum Kind {
    SET(1),
    MULTI(2),
    PIPELINE(4);

    final int keys;

    Kind(int keys) {
      this.keys = keys;
    }
  }

  @TempDir Path temp;
  @AutoClose private ProcessCluster cluster;
  private final List<RespSocket> connections = new ArrayList<>();
  private List<String> hashTags;

  @AfterEach
  void disconnect() throws IOException {
    for (RespSocket connection : connections) {
      connection.close();
    }
  }

  @Test
  void nodesOfBothReleasesReachTheSameStateUnderSharedCommits() throws Exception {
    startMixedWith(Release.previous());
    connect();
    hashTags = List.of(hashTagIn("g1"), hashTagIn("g2"));

    writeAndCompare(NEW_NODE, NEW_NODE);
    writeAndCompare(NEW_NODE, OLD_NODE);
    writeAndCompare(OLD_NODE, OLD_NODE);
  }

  private void startMixedWith(Release old) throws IOException {
    cluster =
        ClusterBuilder.in(temp)
            .release(old)
            .group("g1", "n1, n2, n3")
            .group("g2", "n1, n2, n3")
            .redisPort()
            .processes();
    cluster.startAndAwait(cluster::awaitHealthy);
    cluster.endBootstrap();
    for (ServerProcess process : List.of(cluster.balancer(), cluster.node(NEW_NODE))) {
      process.stop();
      process.start(Release.THIS);
    }
    cluster.awaitHealthy();
    // The planner would move the leaders that the test chooses.
    cluster.run("placement", "pause");
    JsonNode nodes = Json.MAPPER.readTree(cluster.run("upgrade", "-o", "json")).path("nodes");
    assertThat(nodes.findValuesAsString("version"))
        .containsExactlyInAnyOrder(Release.THIS.version(), old.version(), old.version());
  }

  private void connect() throws IOException {
    int port = cluster.config().balancer().redis().listen().port();
    Awaitility.await("the Redis port serves")
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(ConnectException.class)
        .untilAsserted(() -> {
          try (RespSocket redis = new RespSocket(new Socket(), port)) {
            assertThat(redis.call("EXISTS absent")).isEqualTo(":0");
          }
        });
    while (connections.size() < CONNECTIONS) {
      connections.add(new RespSocket(new Socket(), port));
    }
  }

  private String hashTagIn(String group) {
    return IntStream.range(0, 100)
        .filter(key -> {
          String located = page(cluster.balancerAddress(), "/api/locate?key=" + key);
          return Json.MAPPER.readTree(located).path("group").asString().equals(group);
        })
        .mapToObj(key -> "{" + key + "}")
        .findFirst()
        .orElseThrow();
  }

  private void writeAndCompare(int leaderOfG1, int leaderOfG2) throws IOException {
    cluster.makeLeader("g1", leaderOfG1, PATIENCE);
    cluster.makeLeader("g2", leaderOfG2, PATIENCE);
    String stage = "n" + leaderOfG1 + "-n" + leaderOfG2;

    long proposed = proposals();
    write(Kind.SET, stage);
    assertThat(proposals() - proposed)
        .as("Raft proposals for the SETs under %s", stage)
        .isBetween(1L, MOST_COMMITS);
    long committed = twoPhaseCommits();
    write(Kind.MULTI, stage);
    assertThat(twoPhaseCommits() - committed)
        .as("two-phase commits for the MULTIs under %s", stage)
        .isBetween(1L, MOST_COMMITS);
    write(Kind.PIPELINE, stage);

    cluster.awaitNoTransactions();
    cluster.awaitCaughtUp();
    assertThat(cluster.run("verify", "--timeout", "2m")).contains("All replicas have the same");
  }

  /**
   * In each round, every connection sends a request before any reply is read. The round then reads
   * its keys back. A later stage overwrites the same keys with other values.
   */
  private void write(Kind kind, String stage) throws IOException {
    for (int round = 0; round < ROUNDS; round++) {
      List<String> keys = new ArrayList<>();
      for (RespSocket connection : connections) {
        StringBuilder sets = new StringBuilder();
        for (int i = 0; i < kind.keys; i++) {
          String key = hashTags.get(keys.size() % 2) + kind + ":" + round + ":" + keys.size();
          keys.add(key);
          sets.append(RespSocket.command("SET", key, stage + key));
        }
        connection.write(
            kind == Kind.MULTI
                ? RespSocket.command("MULTI") + sets + RespSocket.command("EXEC")
                : sets.toString());
      }
      for (RespSocket connection : connections) {
        for (String reply : replies(kind)) {
          assertThat(connection.read()).as("%s under %s", kind, stage).isEqualTo(reply);
        }
      }
      String values = keys.stream().map(key -> RedisOrders.bulk(stage + key)).collect(joining(" "));
      assertThat(connections.getFirst().call("MGET " + String.join(" ", keys)))
          .isEqualTo("*" + keys.size() + " " + values);
    }
  }

  private static List<String> replies(Kind kind) {
    return switch (kind) {
      case SET -> List.of("+OK");
      case MULTI -> List.of("+OK", "+QUEUED", "+QUEUED", "*2 +OK +OK");
      case PIPELINE -> List.of("+OK", "+OK", "+OK", "+OK");
    };
  }

  private long proposals() {
    return cluster.ids().stream()
        .map(cluster::httpAddress)
        .mapToLong(node -> count(node, "flotilla_raft_proposals_total", "outcome=\"applied\""))
        .sum();
  }

  private long twoPhaseCommits() {
    String metric = "flotilla_balancer_transactions_total";
    return count(cluster.balancerAddress(), metric, "path=\"several_groups\"");
  }

  private long count(String address, String metric, String label) {
    return page(address, "/metrics")
        .lines()
        .filter(line -> line.startsWith(metric + "{") && line.contains(label))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private String page(String address, String path) {
    return Awaitility.await(address + path)
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .until(() -> cluster.admin().page(address, path), Optional::isPresent)
        .orElseThrow();
  }
}
