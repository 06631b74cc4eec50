package dev.flotilla.control.operations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.NodeReports;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SiteRoundTripTest {
  private static final List<String> ZONES = List.of("west", "west", "east", "central", "");

  private final FakeCluster cluster = new FakeCluster(1, 5);
  private final SortedMap<Integer, NodeStatus> reports = new TreeMap<>();

  private void link(int from, int to, int micros, boolean silent) {
    NodeStatus.Builder status =
        reports.getOrDefault(from, NodeStatus.getDefaultInstance()).toBuilder().setNode(from);
    status
        .getHealthBuilder()
        .addLinksBuilder()
        .setNode(to)
        .setRoundTripMicros(micros)
        .setSilent(silent);
    reports.put(from, status.build());
  }

  @Test
  void eachPairOfZonesHasTheShortestOfItsLiveLinks() {
    for (int node = 1; node <= 5; node++) {
      cluster
          .operations
          .register(FakeCluster.node(node).toBuilder().setZone(ZONES.get(node - 1)).build())
          .join();
    }
    link(1, 2, 200, false);
    link(1, 3, 150_900, false);
    link(3, 2, 150_260, false);
    link(2, 3, 0, false);
    link(3, 4, 60_000, false);
    link(4, 1, 100_000, true);
    link(4, 5, 300, false);

    List<SiteRoundTrip> found =
        Overview.of(cluster.state, new NodeReports(reports), 0).roundTrips();

    assertThat(found)
        .containsExactly(
            new SiteRoundTrip("central", "east", 60), new SiteRoundTrip("east", "west", 150.3));
    assertThat(SiteRoundTrip.longestNanos(found)).isEqualTo(150_300_000);
  }
}
