package dev.flotilla.launcher.certs;

import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.ProcessCredentials;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The file name, identity and addresses for a certificate holder. The command line specifies a
 * holder as {@code n1}, {@code balancer}, {@code admin}, {@code backup}, or {@code ROLE/NAME} as in
 * {@code user/anna}.
 *
 * @param file base name of the certificate and key files
 * @param addresses the server's host names and IP addresses, from the cluster file
 */
public record CertificateNames(String file, CertificateIdentity identity, Set<String> addresses) {
  /** The addresses that every server certificate includes, so that local connections work. */
  private static final List<String> LOOPBACK_ADDRESSES = List.of("localhost", "127.0.0.1", "::1");

  /** The roles that can be specified without a {@code /NAME} suffix. */
  private static final Set<Role> NAMED_BY_ROLE = Set.of(Role.BALANCER, Role.ADMIN, Role.BACKUP);

  /** Returns the default holders: every node, every balancer and {@code admin}. */
  public static List<CertificateNames> all(ClusterConfig config) {
    List<CertificateNames> all = new ArrayList<>();
    config.nodes().forEach(node -> all.add(of(config, node.name())));
    // The file's "balancer" section may describe a balancer in addition to those listed by name.
    if (ConfiguredBalancers.hasUnlisted(config)) {
      all.add(of(config, ProcessCredentials.BALANCER));
    }
    config
        .balancers()
        .forEach(each -> all.add(of(config, ProcessCredentials.BALANCER + "/" + each.name())));
    all.add(of(config, ProcessCredentials.ADMIN));
    return all;
  }

  /** Resolves a holder name from the command line, or throws {@link CommandFailure}. */
  public static CertificateNames of(ClusterConfig config, String name) {
    Optional<ClusterConfig.Node> node = config.node(name);
    if (node.isPresent()) {
      ClusterConfig.Node self = node.get();
      return new CertificateNames(
          name,
          CertificateIdentity.node(config.clusterId(), self.id()),
          addresses(List.of(self.grpc(), self.http())));
    }
    if (ConfiguredBalancers.findListed(config, name).isPresent() && role(name).isEmpty()) {
      return of(config, ProcessCredentials.BALANCER + "/" + name);
    }
    // The number at the end of a name such as n4 is taken as a node id.
    int id = ClusterDocument.isValidName(name) ? ClusterDocument.idOf(name) : 0;
    if (id >= 1 && id <= ClusterDocument.MAX_ID && config.findNode(id).isEmpty()) {
      // The node is not in the cluster file, so the operator supplies its host with --address.
      return new CertificateNames(
          name,
          CertificateIdentity.node(config.clusterId(), id),
          new LinkedHashSet<>(LOOPBACK_ADDRESSES));
    }
    String[] parts = name.split("/", 2);
    Role role = role(parts[0]).orElseThrow(() -> unknownHolder(config, name));
    String holder = parts.length == 1 ? parts[0] : parts[1];
    if (role == Role.NODE || (parts.length == 1 && !NAMED_BY_ROLE.contains(role))) {
      throw unknownHolder(config, name);
    }
    try {
      return new CertificateNames(
          name.replace('/', '-'),
          new CertificateIdentity(config.clusterId(), role, holder),
          role == Role.BALANCER ? balancerAddresses(config, holder) : Set.of());
    } catch (IllegalArgumentException e) {
      throw unknownHolder(config, name);
    }
  }

  private static Optional<Role> role(String text) {
    return Stream.of(Role.values()).filter(role -> role.toString().equals(text)).findFirst();
  }

  private static CommandFailure unknownHolder(ClusterConfig config, String name) {
    return CommandFailure.usage(
        "There is no holder " + name + ".",
        "Name a node (%s), balancer, admin, backup, or ROLE/NAME as in user/anna, client/shop, monitor/prometheus, balancer/b2."
            .formatted(config.nodes().getFirst().name()));
  }

  /**
   * Returns the addresses for a balancer's certificate. A balancer that the cluster file lists by
   * name gets only its own. Any other certificate may be shared, so it covers all balancers.
   */
  private static Set<String> balancerAddresses(ClusterConfig config, String name) {
    List<ClusterConfig.NamedBalancer> covered =
        ConfiguredBalancers.findListed(config, name)
            .map(List::of)
            .orElseGet(() -> ConfiguredBalancers.all(config));
    Set<String> addresses =
        addresses(covered.stream().flatMap(each -> each.ports().values().stream()).toList());
    addresses.addAll(config.balancer().hostNames());
    return addresses;
  }

  private static Set<String> addresses(List<Endpoint> endpoints) {
    Set<String> hosts = new LinkedHashSet<>();
    for (Endpoint endpoint : endpoints) {
      for (HostPort address : List.of(endpoint.advertise(), endpoint.listen())) {
        if (!address.isWildcard()) {
          hosts.add(address.host());
        }
      }
    }
    hosts.addAll(LOOPBACK_ADDRESSES);
    return hosts;
  }
}
