package dev.flotilla.system.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.cluster.SuiteAdmin;
import java.util.List;
import org.awaitility.Awaitility;

/** Packet filters between one node and its peers. Clients and the balancer still reach it. */
final class Partition implements AutoCloseable {
  private final SharedCluster cluster;
  private final Namespaces network;
  private final int victim;
  private final List<Integer> others;

  Partition(SharedCluster cluster, int victim) {
    this.cluster = cluster;
    this.victim = victim;
    network = cluster.namespaces();
    others = SharedCluster.FIRST_NODES.stream().filter(id -> id != victim).toList();
    for (int other : others) {
      network.dropFrom(other, network.address(victim), 100);
      network.dropFrom(victim, network.address(other), 100);
    }
  }

  /** Waits until other nodes lead all of the victim's groups and the victim has stepped down. */
  void awaitTakeover() {
    for (String group : List.of("g1", "etcd", "meta")) {
      Awaitility.await("another leader of " + group + " than n" + victim)
          .atMost(SharedCluster.PATIENCE)
          .until(() -> cluster.leader(group, others).isPresent());
    }
    Awaitility.await("n" + victim + ", which is cut off, does not lead any more")
        .atMost(SharedCluster.PATIENCE)
        .untilAsserted(() ->
            assertThat(SuiteAdmin.replicas(cluster.view(List.of(victim))))
                .isNotEmpty()
                .noneMatch(replica -> replica.getRole() == Role.ROLE_LEADER));
    assertThat(network.dropped(victim)).as("packets dropped").isPositive();
  }

  void heal() {
    SharedCluster.FIRST_NODES.forEach(network::letThrough);
  }

  @Override
  public void close() {
    heal();
  }
}
