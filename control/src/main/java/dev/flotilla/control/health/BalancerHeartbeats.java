package dev.flotilla.control.health;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.health.v1.LinkReport;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Sends a balancer's heartbeats to all nodes that host a replica. Each heartbeat lists the nodes
 * that the balancer cannot reach, and each recipient includes that list in its status. The metadata
 * group's leader polls all nodes' statuses to detect failures, so it receives the list even if the
 * balancer cannot reach that leader. The heartbeats stop when the environment's timer shuts down.
 */
public final class BalancerHeartbeats {
  static final int MAX_UNREACHABLE = 64;

  private final Supplier<Layout> layout;
  private final RouterEnvironment environment;
  private final PeriodicTask heartbeatTask;
  private final HealthSettings settings;
  private final HeartbeatSender sender;
  private volatile List<Integer> unresponsiveNodes = List.of();

  public BalancerHeartbeats(
      Supplier<Layout> layout,
      HeartbeatCalls calls,
      RouterEnvironment environment,
      HealthSettings settings) {
    this.layout = layout;
    this.environment = environment;
    this.heartbeatTask = environment.task("balancer-heartbeats");
    this.settings = settings;
    this.sender = new HeartbeatSender(calls, environment.ticker(), settings);
  }

  public void start() {
    environment.timer().after(settings.intervalNanos(), this::tick);
  }

  /** Returns whether a majority of some group's members has responded recently. Thread-safe. */
  public boolean reachesMajority() {
    List<Integer> unresponsive = unresponsiveNodes;
    return layout.get().groups().stream()
        .map(GroupView::members)
        .anyMatch(members ->
            2 * members.stream().filter(each -> !unresponsive.contains(each.node())).count()
                > members.size());
  }

  /** Returns whether the host runs nodes and none has responded recently. Thread-safe. */
  public boolean isHostUnresponsive(String address) {
    List<Integer> unresponsive = unresponsiveNodes;
    if (unresponsive.isEmpty()) {
      return false;
    }
    Map<Integer, String> nodes = targets(layout.get());
    nodes.values().removeIf(other -> !withoutPort(other).equals(withoutPort(address)));
    return !nodes.isEmpty() && unresponsive.containsAll(nodes.keySet());
  }

  private static String withoutPort(String address) {
    return address.substring(0, address.lastIndexOf(':') + 1);
  }

  private void tick() {
    start();
    heartbeatTask.run(this::send);
  }

  private void send() {
    sender.collectResponses(targets(layout.get()), settings.intervalNanos());
    unresponsiveNodes =
        sender.reports().stream().filter(LinkReport::getSilent).map(LinkReport::getNode).toList();
    List<Integer> unreachable = unresponsiveNodes.stream().limit(MAX_UNREACHABLE).toList();
    sender.send(link ->
        LinkHeartbeat.newBuilder()
            .setBalancer(BalancerReport.newBuilder().addAllUnreachable(unreachable).setLink(link))
            .build());
  }

  /** Returns the addresses to send heartbeats to, by node id. */
  private static Map<Integer, String> targets(Layout layout) {
    Map<Integer, String> targets = new TreeMap<>();
    layout.groups().stream()
        .flatMap(group -> group.members().stream())
        .forEach(member -> targets.put(member.node(), member.address()));
    return targets;
  }
}
