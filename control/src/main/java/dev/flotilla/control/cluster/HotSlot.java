package dev.flotilla.control.cluster;

import dev.flotilla.proto.health.v1.HotSlotReport;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A slot that takes a large share of a busy group's requests. No move can spread that load, so it
 * is named and not acted on. The API serves this record as it is.
 *
 * @param share of the group's requests for keys, from 0 to 1
 * @param requestsPerSecond to the slot
 */
public record HotSlot(String group, int slot, double share, long requestsPerSecond) {
  /** Below this, no slot is a problem, and there are too few samples to tell. */
  private static final double MIN_REQUESTS_PER_SECOND = 100;

  private static final double MIN_SHARE = 0.2;

  /** Whether a slot with this share of so many requests is hot. */
  public static boolean isHot(double share, double groupRequestsPerSecond) {
    return groupRequestsPerSecond >= MIN_REQUESTS_PER_SECOND && share >= MIN_SHARE;
  }

  /**
   * At most one for each group, the busiest first. Balancers count operations before they merge
   * them or answer from a cache. A group's leader sees the clients that pass no balancer too.
   */
  public static List<HotSlot> in(ClusterView view) {
    List<HotSlotReport> ofBalancers =
        view.nodes().stream()
            .filter(ClusterView.Node::answers)
            .flatMap(node -> node.status().getHealth().getHotSlotsOfBalancersList().stream())
            .toList();
    return view.groups().stream()
        .flatMap(group -> in(group, ofBalancers).stream())
        .sorted(Comparator.comparingLong(HotSlot::requestsPerSecond).reversed())
        .toList();
  }

  private static Optional<HotSlot> in(ClusterView.Group group, List<HotSlotReport> ofBalancers) {
    ClusterView.Member leader = group.leader();
    List<HotSlotReport> ofLeader =
        leader == null ? List.of() : leader.node().status().getHealth().getHotSlotsList();
    return Stream.concat(ofBalancers.stream(), ofLeader.stream())
        .filter(hot -> hot.getGroup() == group.id())
        .map(hot ->
            new HotSlot(
                group.name(),
                hot.getSlot(),
                Math.round(hot.getShare() * 100) / 100.0,
                Math.round(hot.getShare() * hot.getGroupRequestsPerSecond())))
        .max(Comparator.comparingLong(HotSlot::requestsPerSecond));
  }

  /** In one sentence. */
  public String text() {
    return String.format(
        Locale.ROOT,
        "Slot %d is hot: it takes %.0f %% of the requests to %s, about %,d per second.",
        slot,
        100 * share,
        group,
        requestsPerSecond);
  }
}
