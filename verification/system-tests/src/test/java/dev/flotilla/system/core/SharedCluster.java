package dev.flotilla.system.core;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.e2e.FormClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * A balancer and three nodes with sharded keys, the keyspace {@code etcd} and the metadata group.
 * Each node has a network namespace if the host allows it. Runs with many kills add up to two more
 * groups of three nodes each.
 */
final class SharedCluster extends ProcessCluster {
  /** The members of g1 and of etcd. */
  static final List<Integer> FIRST_NODES = List.of(1, 2, 3);

  /** A timeout that exceeds any election, even on a busy machine. */
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private SharedCluster(ClusterBuilder builder) throws IOException {
    super(builder);
  }

  static SharedCluster start(Path directory, int groups, boolean tls) throws IOException {
    SharedCluster cluster =
        new SharedCluster(
            ClusterBuilder.in(directory)
                .named("core")
                .groupsOfThree(groups)
                .keyspace("etcd", 1001, "n1, n2, n3")
                .etcdPort()
                .network(Namespaces.orLoopback(3 * groups))
                .tls(tls)
                // Without TLS, admin commands must be allowed explicitly, as they come from outside
                // the nodes' network.
                .with(tls ? "" : "admin: any")
                // The tests choose nodes by the groups that they lead, so the planner must not move
                // leaders.
                .with("placement: {paused: true}"));
    cluster.startAndAwait(cluster::awaitHealthy);
    cluster.endBootstrap();
    return cluster;
  }

  /** Waits until all replicas have caught up, and the balancer knows the user again. */
  void awaitServing() {
    awaitHealthy();
    awaitCaughtUp();
    try (FormClient http = new FormClient(balancerAddress())) {
      Awaitility.await("the balancer answers the user")
          .atMost(PATIENCE)
          .pollDelay(Duration.ZERO)
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> http.get("absent").isSuccess());
    }
  }

  /** A Java client that finds the nodes through the balancer. */
  FlotillaClient client() {
    return SuiteSecurity.client(SuiteSecurity.url(balancerAddress()))
        .timeout(Duration.ofSeconds(30))
        .connect();
  }

  String etcdAddress() {
    return config().balancer().etcd().advertise().toString();
  }

  /** Starts a killed node, and waits until all replicas have caught up. */
  void bringBack(String node) {
    node(node).start();
    awaitCaughtUp();
  }

  /** Transfers the leadership of etcd to the leader of g1, and names that node. */
  String awaitLeaderOfBoth() {
    return Awaitility.await("one leader of g1 and etcd")
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              String leader = awaitLeaderOf("g1");
              makeLeader("etcd", id(leader), PATIENCE);
              return leader;
            },
            leader -> leader.equals(awaitLeaderOf("g1")));
  }
}
