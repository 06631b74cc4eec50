package dev.flotilla.launcher.cluster;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.NamedBalancer;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Warns about advertised addresses that Redis Sentinel clients cannot fail over to. These are not
 * errors or health problems, because a proxy or a container's published port can make them correct.
 */
public final class SentinelWarnings {
  /**
   * Matches loopback hosts textually. Names are not resolved, because Debian maps a machine's own
   * name to 127.0.1.1.
   */
  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)localhost|127(\\.\\d+){3}|[0:]+:0*1");

  /** Matches the address of a Kubernetes Service, which the Service's pods share intentionally. */
  private static final Pattern KUBERNETES_SERVICE = Pattern.compile("[^.]+\\.[^.]+\\.svc[.:].*");

  private record AdvertisedAddress(String balancer, HostPort address) {}

  private SentinelWarnings() {}

  /** Checks the cluster file's balancers, whose duplicate addresses the parser has rejected. */
  static List<String> ofFile(ClusterConfig config, List<NamedBalancer> balancers) {
    List<AdvertisedAddress> advertised = new ArrayList<>();
    for (NamedBalancer each : balancers) {
      advertised.addAll(
          advertisedAddresses(
              each.name(),
              ConfiguredBalancers.advertised(each.redis()),
              ConfiguredBalancers.advertised(each.redisSentinel())));
    }
    return loopbackWarnings(
        advertised,
        Stream.concat(
            config.nodes().stream().map(node -> node.grpc().advertise()),
            ConfiguredBalancers.all(config).stream().map(each -> each.http().advertise())));
  }

  /** Checks the running balancers, including those that no cluster file lists. */
  public static List<String> ofRunning(List<BalancerSummary> balancers) {
    List<AdvertisedAddress> advertised =
        balancers.stream()
            .filter(each -> each.running() && !KUBERNETES_SERVICE.matcher(each.http()).matches())
            .flatMap(each ->
                advertisedAddresses(each.name(), each.redis(), each.redisSentinel()).stream())
            .toList();
    List<String> warnings = new ArrayList<>(sharedAddressWarnings(advertised));
    warnings.addAll(
        loopbackWarnings(
            advertised, balancers.stream().flatMap(each -> HostPort.parse(each.http()).stream())));
    return warnings;
  }

  /** Returns the addresses that a balancer advertises on its Sentinel port, if it has one. */
  private static List<AdvertisedAddress> advertisedAddresses(
      String balancer, String redis, String sentinel) {
    return sentinel.isEmpty()
        ? List.of()
        : Stream.of(redis, sentinel)
            .flatMap(text -> HostPort.parse(text).stream())
            .map(address -> new AdvertisedAddress(balancer, address))
            .toList();
  }

  private static List<String> sharedAddressWarnings(List<AdvertisedAddress> advertised) {
    Map<String, List<String>> owners = new TreeMap<>();
    for (AdvertisedAddress each : advertised) {
      owners
          .computeIfAbsent(each.address().toString(), _ -> new ArrayList<>())
          .add(each.balancer());
    }
    return owners.entrySet().stream()
        .filter(entry -> entry.getValue().size() > 1)
        .map(entry ->
            "warning: the balancers %s advertise the same address, %s, so Sentinel clients cannot fail over between them; give each its own, unless that is a proxy's"
                .formatted(String.join(", ", entry.getValue()), entry.getKey()))
        .toList();
  }

  private static List<String> loopbackWarnings(
      List<AdvertisedAddress> advertised, Stream<HostPort> members) {
    boolean spansMachines =
        members.filter(address -> !isLoopback(address)).map(HostPort::host).distinct().count() > 1;
    String addresses =
        advertised.stream()
            .filter(each -> isLoopback(each.address()))
            .map(each ->
                each.address() + (each.balancer().isEmpty() ? "" : " (" + each.balancer() + ")"))
            .collect(Collectors.joining(", "));
    return spansMachines && !addresses.isEmpty()
        ? List.of(
            "warning: Sentinel clients on other machines cannot reach %s; advertise other addresses for redis and redis-sentinel"
                .formatted(addresses))
        : List.of();
  }

  private static boolean isLoopback(HostPort address) {
    return LOOPBACK.matcher(address.host()).matches();
  }
}
