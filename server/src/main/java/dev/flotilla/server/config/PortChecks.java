package dev.flotilla.server.config;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.ClusterConfig.NamedBalancer;
import dev.flotilla.server.config.ClusterConfig.Namespace;
import dev.flotilla.server.config.ClusterConfig.Node;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Validates the ports of a cluster file. Each advertised address must be unique and not a wildcard,
 * and the group or port that it depends on must exist.
 */
final class PortChecks {
  /**
   * The maximum number of Redis Sentinel master names. A balancer that shuts down reassigns all its
   * names in one transaction of the metadata group, so their number must be bounded.
   */
  private static final int MAX_MASTERS = 32;

  private PortChecks() {}

  /** Checks the ports of all nodes and balancers, and throws for the first invalid key. */
  static void check(ClusterConfig config) {
    Map<HostPort, String> owners = new HashMap<>();
    for (Node node : config.nodes()) {
      addSocket("nodes." + node.name() + ".grpc", node.grpc(), owners);
      addSocket("nodes." + node.name() + ".http", node.http(), owners);
    }
    if (ConfiguredBalancers.hasUnlisted(config)) {
      // Use a copy of the map, so that the "balancer" section may repeat the address of a listed
      // balancer. That happens when a command-line flag sets the section's address.
      checkBalancer("balancer.", config.balancer().addresses(), config, new HashMap<>(owners));
    }
    Set<String> names = new HashSet<>();
    for (NamedBalancer listed : config.balancers()) {
      String prefix = "balancers." + listed.name() + ".";
      ClusterDocument.checkName(listed.name(), prefix + "name");
      if (!names.add(listed.name())) {
        throw new InvalidSetting(prefix + "name", listed.name() + " is used twice");
      }
      checkBalancer(prefix, listed, config, owners);
    }
    if (config.balancer().name() != null) {
      ClusterDocument.checkName(config.balancer().name(), "balancer.name");
    }
    checkMasters(config.balancer().sentinelMasters());
  }

  private static void checkBalancer(
      String prefix, NamedBalancer balancer, ClusterConfig config, Map<HostPort, String> owners) {
    if (balancer.etcd() != null && config.etcdGroup().isEmpty()) {
      throw new InvalidSetting(prefix + "etcd", "there is no group of the kind mvcc to serve");
    }
    if (balancer.redisSentinel() != null && balancer.redis() == null) {
      throw new InvalidSetting(
          prefix + "redis-sentinel",
          "set " + prefix + "redis too, which is the address that this port tells its clients");
    }
    Set<String> seenGroups = new HashSet<>();
    for (Namespace namespace : balancer.namespaces()) {
      String name = namespace.group();
      String path = prefix + "namespaces." + name + ".group";
      if (config
          .group(name)
          .filter(group -> group.kind() == GroupKind.MVCC && !group.isMeta())
          .isEmpty()) {
        throw new InvalidSetting(
            path, "expected a group of the kind mvcc other than meta, found " + name);
      }
      if (!seenGroups.add(name)) {
        throw new InvalidSetting(path, name + " is named twice");
      }
    }
    balancer.ports().forEach((key, port) -> addSocket(prefix + key, port, owners));
  }

  private static void addSocket(String path, Endpoint socket, Map<HostPort, String> owners) {
    HostPort address = socket.advertise();
    if (address.isWildcard()) {
      throw new InvalidSetting(
          path,
          "others cannot dial " + address + "; name under advertise the address they should use");
    }
    String other = owners.putIfAbsent(address, path);
    if (other != null) {
      throw new InvalidSetting(path, address + " is also the address of " + other);
    }
  }

  /**
   * Checks the Sentinel master names. Spaces and commas are forbidden, because they separate fields
   * in Sentinel's events and INFO output.
   */
  private static void checkMasters(List<String> names) {
    if (names.size() > MAX_MASTERS
        || new HashSet<>(names).size() < names.size()
        || !names.stream().allMatch(name -> name.matches("[\\p{Graph}&&[^,]]{1,128}"))) {
      throw new InvalidSetting(
          "balancer.sentinel-masters",
          "expected up to "
              + MAX_MASTERS
              + " different names of up to 128 ASCII characters, without spaces or commas");
    }
  }
}
