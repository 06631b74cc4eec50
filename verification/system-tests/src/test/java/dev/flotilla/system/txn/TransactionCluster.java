package dev.flotilla.system.txn;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TwoBalancerCluster;
import java.io.IOException;
import java.nio.file.Path;

/** Three nodes that all have the groups g1 and g2, and two balancers. */
final class TransactionCluster extends TwoBalancerCluster {
  private TransactionCluster(ClusterBuilder builder) throws IOException {
    super(builder);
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
                // The nodes may run in separate network namespaces, so admin calls are not local.
                .with("admin: any")
                // Faults target specific leaders, so the planner must not move them.
                .with("placement: {paused: true}"));
    cluster.found();
    return cluster;
  }
}
