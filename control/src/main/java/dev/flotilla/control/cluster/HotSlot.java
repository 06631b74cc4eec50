package dev.flotilla.control.cluster;

import dev.flotilla.proto.health.v1.HotSlotReport;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A slot that receives a large share, from 0 to 1, of a busy group's key requests. Migrating slots
 * cannot spread that load, so a hot slot is only reported. The HTTP API serializes this record
 * directly.
 */
public record HotSlot(String group, int slot, double share, long requestsPerSecond) {
  /** Below this group rate no slot is hot: the load is harmless, and there are too few samples. */
  private static final double MIN_REQUESTS_PER_SECOND = 100;

  private static final double MIN_SHARE = 0.2;

  /** Returns whether a slot with the given share of its group's request rate is hot. */
  public static boolean isHot(double share, double groupRequestsPerSecond) {
    return groupRequestsPerSecond >= MIN_REQUESTS_PER_SECOND && share >= MIN_SHARE;
  }

  /**
   * Returns at most one hot slot per group, busiest first. Two sources are combined: the balancers
   * count operations before batching or caching hides them, and a group's leader also sees the
   * clients that bypass the balancers.
   */
  public static List<HotSlot> listFrom(ClusterView view) {
    List<HotSlotReport> balancerReports =
        view.nodes().stream()
            .filter(ClusterView.Node::answers)
            .flatMap(node -> node.status().getHealth().getHotSlotsOfBalancersList().stream())
            .toList();
    return view.groups().stream()
        .flatMap(group -> listFrom(group, balancerReports).stream())
        .sorted(Comparator.comparingLong(HotSlot::requestsPerSecond).reversed())
        .toList();
  }

  private static Optional<HotSlot> listFrom(
      ClusterView.Group group, List<HotSlotReport> balancerReports) {
    ClusterView.Member leader = group.leader();
    List<HotSlotReport> leaderReports =
        leader == null ? List.of() : leader.node().status().getHealth().getHotSlotsList();
    return Stream.concat(balancerReports.stream(), leaderReports.stream())
        .filter(hot -> hot.getGroup() == group.id())
        .map(hot ->
            new HotSlot(
                group.name(),
                hot.getSlot(),
                Math.round(hot.getShare() * 100) / 100.0,
                Math.round(hot.getShare() * hot.getGroupRequestsPerSecond())))
        .max(Comparator.comparingLong(HotSlot::requestsPerSecond));
  }

  /** Returns a one-sentence description. */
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
