package dev.flotilla.control.health;

import dev.flotilla.client.routing.RouterEnvironment.Ticker;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.health.v1.LinkReport;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Sends this process's heartbeats, over one {@link HeartbeatLink} per node. Not thread-safe. */
final class HeartbeatSender {
  private final HeartbeatCalls calls;
  private final Ticker ticker;
  private final HealthSettings settings;
  private final SortedMap<Integer, HeartbeatLink> links = new TreeMap<>();

  HeartbeatSender(HeartbeatCalls calls, Ticker ticker, HealthSettings settings) {
    this.calls = calls;
    this.ticker = ticker;
    this.settings = settings;
  }

  /**
   * Updates the set of links, and records the responses that have arrived.
   *
   * @param targets the addresses to send future heartbeats to, by node id
   * @param activeNanos how long the process has run since the last call, excluding pauses
   */
  void collectResponses(Map<Integer, String> targets, long activeNanos) {
    for (var each = links.entrySet().iterator(); each.hasNext(); ) {
      Map.Entry<Integer, HeartbeatLink> link = each.next();
      if (!link.getValue().address().equals(targets.get(link.getKey()))) {
        link.getValue().close();
        each.remove();
      }
    }
    links.values().forEach(link -> link.collectResponse(activeNanos));
    targets.forEach((node, address) ->
        links.computeIfAbsent(
            node, _ -> new HeartbeatLink(node, address, calls, ticker, settings)));
  }

  /** Sends a heartbeat, built from the link's report, on each link that has none in flight. */
  void send(Function<LinkReport, LinkHeartbeat> heartbeat) {
    links.values().forEach(link -> link.send(heartbeat.apply(link.report())));
  }

  List<LinkReport> reports() {
    return links.values().stream().map(HeartbeatLink::report).toList();
  }
}
