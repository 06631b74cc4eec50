package dev.flotilla.control.health;

import dev.flotilla.control.NodeReports;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.proto.health.v1.LinkReport;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;

/**
 * The heartbeat statistics of each node's links to other nodes and to balancers, combined from the
 * reports of both ends in one poll of all nodes. A silent link has had no recent response.
 */
final class LinkStatistics {
  /** The minimum number of heartbeats for a link's statistics to be significant. */
  private static final int MIN_HEARTBEATS = 10;

  private final NodeReports reports;

  /** The statistics by node id and then by peer id, summed over both directions. */
  private final Map<Integer, Map<Integer, LinkReport>> peers = new TreeMap<>();

  private final Set<Integer> reachableByPeers = new TreeSet<>();

  /** The number of balancer reports that list a node as unreachable, by node id. */
  private final Map<Integer, Integer> unreachableCounts = new TreeMap<>();

  private int balancerReports;

  LinkStatistics(NodeReports reports) {
    this.reports = reports;
    reports
        .nodes()
        .forEach((node, status) -> {
          for (LinkReport link : status.getHealth().getLinksList()) {
            add(node, link.getNode(), link);
            add(link.getNode(), node, link);
            if (!link.getSilent() && link.getAnswered() > 0) {
              reachableByPeers.add(link.getNode());
            }
          }
          for (BalancerReport balancer : status.getHealth().getBalancersList()) {
            balancerReports++;
            balancer
                .getUnreachableList()
                .forEach(other -> unreachableCounts.merge(other, 1, Integer::sum));
          }
        });
  }

  private void add(int node, int peer, LinkReport link) {
    peers
        .computeIfAbsent(node, _ -> new TreeMap<>())
        .merge(
            peer,
            link,
            (one, other) ->
                one.toBuilder()
                    .setAnswered(one.getAnswered() + other.getAnswered())
                    .setLate(one.getLate() + other.getLate())
                    .setLost(one.getLost() + other.getLost())
                    .build());
  }

  /** Returns whether the node responds to another node's heartbeats. */
  boolean isReachableByPeers(int node) {
    return reachableByPeers.contains(node);
  }

  /** Returns whether the node runs, but is unreachable for all balancers that reach others. */
  boolean isIsolatedFromBalancers(int node) {
    boolean confirmed =
        reports
            .of(node)
            .map(own -> own.getHealth().getHearsNoBalancer())
            .orElse(isReachableByPeers(node));
    return confirmed
        && balancerReports > 0
        && unreachableCounts.getOrDefault(node, 0) == balancerReports;
  }

  /**
   * Returns the median fraction of affected heartbeats, such as late or lost ones, over the node's
   * links to other nodes or over its links to balancers, whichever is higher. The result is empty
   * with fewer than two links, because either end of a single link may be at fault.
   */
  Optional<Double> affectedFraction(int node, ToIntFunction<LinkReport> affected) {
    HealthReport own =
        reports
            .of(node)
            .map(status -> status.getHealth())
            .orElse(HealthReport.getDefaultInstance());
    List<LinkReport> balancers =
        own.getBalancersList().stream().map(BalancerReport::getLink).toList();
    return List.of(peers.getOrDefault(node, Map.of()).values(), balancers).stream()
        .flatMap(links -> medianFraction(links, affected).stream())
        .max(Double::compare);
  }

  private static Optional<Double> medianFraction(
      Collection<LinkReport> links, ToIntFunction<LinkReport> affected) {
    List<Double> fractions =
        links.stream()
            .filter(link -> link.getAnswered() >= MIN_HEARTBEATS)
            .map(link -> affected.applyAsInt(link) / (double) link.getAnswered())
            .sorted()
            .toList();
    return fractions.size() < 2
        ? Optional.empty()
        : Optional.of(fractions.get((fractions.size() - 1) / 2));
  }
}
