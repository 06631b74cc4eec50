package dev.flotilla.system.distance;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.system.cluster.SiteCluster;
import dev.flotilla.system.cluster.SuiteAdmin;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/** What an operator sees of a cluster in several sites. */
record SiteWatch(SiteCluster cluster) {
  static final Duration PATIENCE = Duration.ofMinutes(4);

  private Map<String, Long> termsAmong(List<ReplicaStatus> replicas) {
    return replicas.stream()
        .collect(
            Collectors.toMap(
                ReplicaStatus::getGroupName, ReplicaStatus::getTerm, Math::max, TreeMap::new));
  }

  /** Returns the highest Raft term of each group, which reveals elections. */
  Map<String, Long> terms() {
    return termsAmong(SuiteAdmin.replicas(cluster.awaitAllAnswer()).toList());
  }

  /** Waits until the site leads every group, in the group's latest term. */
  void awaitLeadersIn(String site) {
    Awaitility.await("all leaders in " + site)
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(500))
        .until(() -> termsLedBy(site).equals(terms()));
  }

  private Map<String, Long> termsLedBy(String site) {
    return termsAmong(
        SuiteAdmin.replicas(cluster.view(cluster.nodesIn(site)))
            .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
            .toList());
  }

  /** Waits until the node or balancer exports the metric, and returns the sum of its series. */
  double metric(String address, String name) {
    return Awaitility.await(name + " at " + address)
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .until(() -> sum(address, name), Optional::isPresent)
        .orElseThrow();
  }

  private Optional<Double> sum(String address, String name) {
    return cluster
        .admin()
        .page(address, "/metrics")
        .orElse("")
        .lines()
        .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
        .map(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .reduce(Double::sum);
  }
}
