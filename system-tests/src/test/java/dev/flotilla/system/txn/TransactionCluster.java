package dev.flotilla.system.txn;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Three nodes that all have the groups g1 and g2, and two balancers. */
final class TransactionCluster extends ProcessCluster {
  private final List<String> addresses;
  private final List<ServerProcess> balancers;

  private TransactionCluster(ClusterBuilder builder) throws IOException {
    super(builder);
    addresses = List.of(balancerAddress(), "127.0.0.1:" + FreePorts.base());
    balancers = List.of(balancer(), builder.secondBalancer(addresses.getLast()));
  }

  static TransactionCluster start(Path directory, ClusterNetwork network) throws IOException {
    TransactionCluster cluster =
        new TransactionCluster(
            ClusterBuilder.in(directory)
                .named("transactions")
                .group("g1", "n1, n2, n3")
                .group("g2", "n1, n2, n3")
                .network(network)
                .tls(SuiteSecurity.ON)
                // The nodes may have network namespaces of their own.
                .with("admin: any")
                // A fault is aimed at a node for what it leads.
                .with("placement: {paused: true}"));
    cluster.startAndAwait(cluster::awaitServing);
    cluster.endBootstrap();
    return cluster;
  }

  @Override
  public List<ServerProcess> processes() {
    return Stream.concat(nodes().stream(), balancers.stream()).toList();
  }

  List<ServerProcess> balancers() {
    return balancers;
  }

  List<String> balancerAddresses() {
    return addresses;
  }

  /** Starts the processes that were killed, and waits for them. */
  void bringBack() {
    processes().stream().filter(process -> !process.isAlive()).forEach(ServerProcess::start);
    awaitServing();
  }

  private void awaitServing() {
    awaitHealthy();
    Awaitility.await("the second balancer")
        .atMost(TransactionLoad.PATIENCE)
        .until(() -> admin().page(addresses.getLast(), "/readyz").isPresent());
  }
}
