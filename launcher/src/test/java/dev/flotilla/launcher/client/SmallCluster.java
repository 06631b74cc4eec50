package dev.flotilla.launcher.client;

import dev.flotilla.launcher.cluster.JvmCluster;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** One node with a group of each kind and a balancer, in this JVM. */
public final class SmallCluster implements AutoCloseable {
  /** host:port, for clients. */
  public final String node;

  /** URL of the REST API. */
  public final String balancer;

  /** URL for etcd's clients. */
  public final String etcd;

  /** The same for the group jobs, where there is one. */
  public final String jobs;

  final ClusterConfig config;
  private final JvmCluster cluster;

  public SmallCluster(Path directory) throws IOException {
    this(directory, false, "");
  }

  /**
   * @param withJobs whether it has a second namespace, jobs
   * @param balancerKeys more keys of the balancer, each after a comma
   */
  SmallCluster(Path directory, boolean withJobs, String balancerKeys) throws IOException {
    int base = FreePorts.base();
    node = "127.0.0.1:" + (base - 1_079);
    balancer = "http://127.0.0.1:" + base;
    etcd = "http://127.0.0.1:" + (base + 2);
    jobs = "http://127.0.0.1:" + (base + 3);
    String namespace = ", namespaces: [{group: jobs, etcd: \"127.0.0.1:" + (base + 3) + "\"}]";
    config =
        ClusterYaml.parse(
            "flotilla.yaml",
            """
            cluster: small-%1$d
            bootstrap: true
            groups:
              - {name: g1, nodes: [n1]}
              - {name: etcd, id: 2, kind: mvcc, nodes: [n1]}
              %5$s
            nodes:
              - {name: n1, grpc: "%2$s", http: "127.0.0.1:%3$d"}
            balancer: {http: "127.0.0.1:%1$d", etcd: "127.0.0.1:%4$d"%6$s}
            """
                .formatted(
                    base,
                    node,
                    base + 1,
                    base + 2,
                    withJobs ? "- {name: jobs, id: 3, kind: mvcc, nodes: [n1]}" : "",
                    (withJobs ? namespace : "") + balancerKeys),
            directory,
            Overrides.none());
    cluster =
        JvmCluster.start(
            config,
            false,
            BalancerInstance.Operator.PLAIN,
            (exitCode, reason, cause) -> {
              throw new AssertionError("fatal " + exitCode + ": " + reason, cause);
            });
  }

  @Override
  public void close() {
    cluster.stop(Duration.ofSeconds(10));
  }
}
