package dev.flotilla.server.config;

import dev.flotilla.control.cluster.Installation;
import dev.flotilla.control.cluster.Installation.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Recognizes how a cluster was installed by its cluster file. The file has no key for that, so the
 * files of earlier releases are recognized too, and every process comes to the same result.
 */
public final class Installations {
  /** Where the chart and the Compose file mount the certificates. */
  private static final Path CONTAINER_TLS = Path.of("/etc/flotilla-tls");

  private Installations() {}

  public static Installation of(ClusterConfig config) {
    List<ClusterConfig.Node> nodes = config.nodes();
    if (nodes.stream().allMatch(node -> node.grpc().advertise().isLoopback())) {
      return Installation.LOCAL;
    }
    if (nodes.stream().anyMatch(node -> Installation.isInKubernetes(node.grpcAddress()))) {
      return new Installation(Kind.CHART, Map.of(), config.balancer().advertise().toString(), null);
    }
    if (!config.directory().equals(Installation.DATA_DIRECTORY)) {
      return Installation.of(Kind.MANUAL);
    }
    ClusterConfig.Tls tls = config.security().tls();
    Map<String, List<String>> machines = machines(config);
    if (tls != null && !machines.isEmpty()) {
      boolean hasAuthority = Files.exists(tls.directory().resolve("ca.key"));
      return new Installation(
          Kind.SETUP,
          machines,
          "",
          hasAuthority ? tls.directory().resolveSibling("bundles") : null);
    }
    // Compose's service admin keeps its certificates in its own volume.
    boolean isContainer =
        tls != null
            && (tls.directory().equals(CONTAINER_TLS)
                || tls.directory().startsWith(Installation.DATA_DIRECTORY));
    boolean hostsAreServices =
        nodes.stream().allMatch(node -> node.grpc().advertise().host().equals(node.name()));
    return Installation.of(isContainer && hostsAreServices ? Kind.COMPOSE : Kind.PACKAGES);
  }

  /** Returns the hosts that run a node and the balancer with the same number, such as n1 and b1. */
  private static Map<String, List<String>> machines(ClusterConfig config) {
    Map<String, List<String>> machines = new LinkedHashMap<>();
    for (ClusterConfig.Node node : config.nodes()) {
      String host = node.grpc().advertise().host();
      config.balancers().stream()
          .filter(balancer -> balancer.name().equals("b" + node.id()))
          .filter(balancer -> balancer.http().advertise().host().equals(host))
          .forEach(balancer -> machines.put(host, List.of(node.name(), balancer.name())));
    }
    return machines;
  }
}
