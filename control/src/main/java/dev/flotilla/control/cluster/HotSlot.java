package dev.flotilla.control.cluster;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A slot that takes a large share of a busy group's requests. No move can spread that load, so it
 * is named and not acted on. The API serves this record as it is.
 *
 * @param share of the group's requests for keys, from 0 to 1
 * @param requestsPerSecond to the slot
 */
public record HotSlot(String group, int slot, double share, long requestsPerSecond) {
  /** As the groups' leaders report them, which see the reads too. The busiest comes first. */
  public static List<HotSlot> in(ClusterView view) {
    return view.groups().stream()
        .flatMap(HotSlot::in)
        .sorted(Comparator.comparingLong(HotSlot::requestsPerSecond).reversed())
        .toList();
  }

  private static Stream<HotSlot> in(ClusterView.Group group) {
    ClusterView.Member leader = group.leader();
    if (leader == null) {
      return Stream.empty();
    }
    return leader.node().status().getHealth().getHotSlotsList().stream()
        .filter(hot -> hot.getGroup() == group.id())
        .map(hot ->
            new HotSlot(
                group.name(),
                hot.getSlot(),
                Math.round(hot.getShare() * 100) / 100.0,
                Math.round(hot.getShare() * hot.getGroupRequestsPerSecond())));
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
