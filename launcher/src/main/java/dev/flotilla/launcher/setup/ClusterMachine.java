package dev.flotilla.launcher.setup;

import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.server.config.ClusterConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A machine of a cluster that {@code flotilla setup} manages. The machine runs a node and the
 * balancer with the same number, such as n1 and b1.
 */
record ClusterMachine(ClusterConfig.Node node, ClusterConfig.NamedBalancer balancer) {
  /** Returns the machines in the cluster file. A node without its balancer is not one. */
  static List<ClusterMachine> all(ClusterConfig config) {
    return config.nodes().stream()
        .flatMap(node ->
            config.balancers().stream()
                .filter(balancer -> balancer.name().equals(balancerName(node.id())))
                .map(balancer -> new ClusterMachine(node, balancer)))
        .toList();
  }

  static String balancerName(int number) {
    return "b" + number;
  }

  static MachineAddress addressOf(ClusterConfig.Node node) {
    return new MachineAddress(node.grpc().advertise().host());
  }

  MachineAddress address() {
    return addressOf(node);
  }

  List<CertificateNames> certificates(ClusterConfig config) {
    return List.of(
        CertificateNames.of(config, node.name()),
        CertificateNames.of(config, "balancer/" + balancer.name()));
  }

  /** Returns the node's addresses, keyed by setting name. */
  Map<String, ClusterConfig.Endpoint> nodeEndpoints() {
    return new TreeMap<>(Map.of("grpc", node.grpc(), "http", node.http()));
  }
}
