package dev.flotilla.control.operations;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.health.v1.LinkReport;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The shortest recent round-trip time of heartbeats between two zones, rounded to one decimal
 * place. The name {@code from} sorts first. The HTTP API serializes this record directly.
 */
public record SiteRoundTrip(String from, String to, double millis) {

  /** Returns the round-trip time for each pair of zones, ignoring silent links. */
  static List<SiteRoundTrip> of(ClusterState state, NodeReports reports) {
    SortedMap<String, SortedMap<String, Integer>> micros = new TreeMap<>();
    reports
        .nodes()
        .forEach((node, status) -> {
          for (LinkReport link : status.getHealth().getLinksList()) {
            List<String> zones =
                Stream.of(node, link.getNode()).map(id -> zoneOf(state, id)).sorted().toList();
            if (link.getRoundTripMicros() > 0
                && !link.getSilent()
                && !zones.getFirst().isEmpty()
                && !zones.getFirst().equals(zones.getLast())) {
              micros
                  .computeIfAbsent(zones.getFirst(), _ -> new TreeMap<>())
                  .merge(zones.getLast(), link.getRoundTripMicros(), Math::min);
            }
          }
        });
    List<SiteRoundTrip> all = new ArrayList<>();
    micros.forEach((from, others) ->
        others.forEach((to, minMicros) ->
            all.add(new SiteRoundTrip(from, to, Math.round(minMicros / 100.0) / 10.0))));
    return all;
  }

  private static String zoneOf(ClusterState state, int node) {
    return state.nodes().getOrDefault(node, NodeSpec.getDefaultInstance()).getZone();
  }

  /** Returns the longest of the round-trip times, or 0 if the list is empty. */
  public static long longestNanos(List<SiteRoundTrip> all) {
    return Math.round(1e6 * all.stream().mapToDouble(SiteRoundTrip::millis).max().orElse(0));
  }
}
