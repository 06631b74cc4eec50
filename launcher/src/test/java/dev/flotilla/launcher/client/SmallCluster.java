package dev.flotilla.launcher.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.JvmCluster;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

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
    this(directory, withJobs, balancerKeys, List.of());
  }

  /** A cluster with TLS. The folder {@code tls} also has certificates for these holders. */
  public static SmallCluster secured(Path directory, String... holders) throws IOException {
    List<String> all = new ArrayList<>(List.of("n1", "balancer", "admin"));
    all.addAll(List.of(holders));
    return new SmallCluster(directory, false, "", all);
  }

  private SmallCluster(Path directory, boolean withJobs, String balancerKeys, List<String> holders)
      throws IOException {
    String host = holders.isEmpty() ? "http://127.0.0.1:" : "https://127.0.0.1:";
    int base = FreePorts.base();
    node = "127.0.0.1:" + (base - 1_079);
    balancer = host + base;
    etcd = host + (base + 2);
    jobs = host + (base + 3);
    String namespace = ", namespaces: [{group: jobs, etcd: \"127.0.0.1:" + (base + 3) + "\"}]";
    String file =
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
                (withJobs ? namespace : "") + balancerKeys);
    if (!holders.isEmpty()) {
      file += "tls: tls\n";
      createCertificates(Files.writeString(directory.resolve("secured.yaml"), file), holders);
    }
    config = ClusterYaml.parse("flotilla.yaml", file, directory, Overrides.none());
    cluster =
        JvmCluster.start(
            config,
            false,
            BalancerInstance.Operator.PLAIN,
            (exitCode, reason, cause) -> {
              throw new AssertionError("fatal " + exitCode + ": " + reason, cause);
            });
  }

  private static void createCertificates(Path file, List<String> holders) {
    List<String> words = new ArrayList<>(List.of("cert", "create", "--cluster", file.toString()));
    words.addAll(holders);
    CommandRun run = new CommandRun();
    assertThat(run.run(words.toArray(String[]::new))).as(run::err).isZero();
  }

  @Override
  public void close() {
    cluster.stop(Duration.ofSeconds(10));
  }
}
