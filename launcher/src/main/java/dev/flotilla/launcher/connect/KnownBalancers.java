package dev.flotilla.launcher.connect;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.NamedBalancer;
import dev.flotilla.server.config.FileBalancers;
import dev.flotilla.server.config.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The balancers that a command can know of: those registered in {@code meta}, and those of the
 * cluster file.
 */
public final class KnownBalancers {
  private KnownBalancers() {}

  /** Reads the roster from any replica of {@code meta}. It is empty if none answers in time. */
  public static BalancerRoster read(MetaStore meta, Duration timeout) {
    CompletableFuture<MetaCopy> first = new CompletableFuture<>();
    try (MetaFollower _ = meta.follow(BalancerRoster.PREFIX, first::complete)) {
      return first
          .thenApply(BalancerRoster::new)
          .completeOnTimeout(BalancerRoster.EMPTY, timeout.toNanos(), TimeUnit.NANOSECONDS)
          .join();
    }
  }

  /**
   * Adds the file's balancers to the registered ones, and probes those whose state is unknown. A
   * balancer is not registered before its first start, or below level 7.
   *
   * @param isCurrent false while {@code meta} has no leader, because no lease expires then
   */
  public static List<BalancerSummary> merge(
      BalancerRoster roster, boolean isCurrent, ClusterConfig file) {
    SortedMap<String, CompletableFuture<BalancerSummary>> all = new TreeMap<>();
    roster
        .statuses()
        .forEach(each ->
            all.put(
                each.name(), isCurrent ? CompletableFuture.completedFuture(each) : probe(each)));
    for (NamedBalancer entry : FileBalancers.all(file)) {
      boolean isUnnamed = entry.name().isEmpty();
      BalancerSummary expected = status(entry, BalancerSummary.DOWN);
      if (isUnnamed && !roster.all().isEmpty()) {
        // The roster forgets an unnamed balancer that stays down. An address that answers may be a
        // proxy's.
        if (FileBalancers.setsHttp(file)
            && roster.statuses().stream().noneMatch(each -> each.http().equals(expected.http()))
            && !HttpProbe.isLiveBalancer(expected.http())) {
          all.put(expected.name(), CompletableFuture.completedFuture(expected));
        }
      } else if (roster.find(entry.name()).isEmpty()) {
        CompletableFuture<BalancerSummary> probed = probe(expected);
        // Every file has a balancer at the default address, although a cluster may run without one.
        if (!isUnnamed || FileBalancers.setsHttp(file) || probed.join().runs()) {
          all.put(expected.name(), probed);
        }
      }
    }
    return all.values().stream().map(CompletableFuture::join).toList();
  }

  private static CompletableFuture<BalancerSummary> probe(BalancerSummary known) {
    return CompletableFuture.supplyAsync(
        () -> {
          boolean answers = HttpProbe.isLiveBalancer(known.http());
          return answers == known.runs()
              ? known
              : known.withState(answers ? BalancerSummary.UP : BalancerSummary.DOWN);
        },
        Thread::startVirtualThread);
  }

  static BalancerSummary status(NamedBalancer entry, String state) {
    String http = FileBalancers.advertised(entry.http());
    return new BalancerSummary(
        entry.name().isEmpty() ? http : entry.name(),
        state,
        0,
        "",
        http,
        FileBalancers.advertised(entry.etcd()),
        FileBalancers.advertised(entry.redis()),
        FileBalancers.advertised(entry.redisSentinel()),
        List.of());
  }

  /**
   * Leaves out another machine's loopback address, which could lead to a different cluster here.
   */
  static List<BalancerSummary> reachableFrom(String machine, BalancerRoster roster) {
    return roster.statuses().stream()
        .filter(each ->
            each.runs()
                && (roster.find(each.name()).orElseThrow().getMachine().equals(machine)
                    || HostPort.parse(each.http()).filter(HostPort::isLoopback).isEmpty()))
        .toList();
  }
}
