package dev.flotilla.launcher.connect;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.NamedBalancer;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Lists the balancers in the cluster file and in the {@link BalancerRoster}. */
public final class KnownBalancers {
  private KnownBalancers() {}

  /** Reads the roster from any replica, or returns an empty one if none responds in time. */
  public static BalancerRoster read(MetaStore meta, Duration timeout) {
    // Watch the roster's keys only until their first snapshot arrives.
    CompletableFuture<MetaCopy> first = new CompletableFuture<>();
    try (MetaFollower _ = meta.follow(BalancerRoster.PREFIX, first::complete)) {
      return first
          .thenApply(BalancerRoster::new)
          .completeOnTimeout(BalancerRoster.EMPTY, timeout.toNanos(), TimeUnit.NANOSECONDS)
          .join();
    }
  }

  /**
   * Adds the cluster file's balancers to the registered ones, and probes those whose state is
   * unknown. A balancer is unregistered before its first start.
   *
   * @param isCurrent whether the roster's states are reliable; false while the metadata group has
   *     no leader, because leases cannot expire then
   */
  public static List<BalancerSummary> merge(
      BalancerRoster roster, boolean isCurrent, ClusterConfig fileConfig) {
    SortedMap<String, CompletableFuture<BalancerSummary>> all = new TreeMap<>();
    roster
        .statuses()
        .forEach(each ->
            all.put(
                each.name(), isCurrent ? CompletableFuture.completedFuture(each) : probe(each)));
    for (NamedBalancer entry : ConfiguredBalancers.all(fileConfig)) {
      boolean isUnnamed = entry.name().isEmpty();
      BalancerSummary expected = toSummary(entry, BalancerSummary.DOWN);
      if (isUnnamed && !roster.all().isEmpty()) {
        // List the file's address as down if it is not registered and does not respond, because the
        // roster forgets unnamed balancers that stay down. An unregistered address that responds is
        // omitted: it may be a proxy for the registered balancers.
        if (ConfiguredBalancers.setsHttp(fileConfig)
            && roster.statuses().stream().noneMatch(each -> each.http().equals(expected.http()))
            && !HttpProbe.isLiveBalancer(expected.http())) {
          all.put(expected.name(), CompletableFuture.completedFuture(expected));
        }
      } else if (roster.find(entry.name()).isEmpty()) {
        CompletableFuture<BalancerSummary> probed = probe(expected);
        // A cluster file implies a balancer at the default address, but a cluster may run without
        // one. List that implicit balancer only if it is running.
        if (!isUnnamed || ConfiguredBalancers.setsHttp(fileConfig) || probed.join().running()) {
          all.put(expected.name(), probed);
        }
      }
    }
    return all.values().stream().map(CompletableFuture::join).toList();
  }

  private static CompletableFuture<BalancerSummary> probe(BalancerSummary known) {
    return CompletableFuture.supplyAsync(
        () -> {
          boolean isLive = HttpProbe.isLiveBalancer(known.http());
          return isLive == known.running()
              ? known
              : known.withState(isLive ? BalancerSummary.UP : BalancerSummary.DOWN);
        },
        Thread::startVirtualThread);
  }

  /** Describes a balancer from the cluster file, without start time, version or master names. */
  static BalancerSummary toSummary(NamedBalancer entry, String state) {
    String http = ConfiguredBalancers.advertised(entry.http());
    return new BalancerSummary(
        entry.name().isEmpty() ? http : entry.name(),
        state,
        0,
        "",
        http,
        ConfiguredBalancers.advertised(entry.etcd()),
        ConfiguredBalancers.advertised(entry.redis()),
        ConfiguredBalancers.advertised(entry.redisSentinel()),
        List.of());
  }

  /**
   * Returns the running balancers that the given machine can reach. Omits loopback addresses of
   * other machines, which could lead to a different cluster on this machine.
   */
  static List<BalancerSummary> reachableFrom(String machine, BalancerRoster roster) {
    return roster.statuses().stream()
        .filter(each ->
            each.running()
                && (roster.find(each.name()).orElseThrow().getMachine().equals(machine)
                    || HostPort.parse(each.http()).filter(HostPort::isLoopback).isEmpty()))
        .toList();
  }
}
