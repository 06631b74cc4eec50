package dev.flotilla.control.upgrade;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.proto.admin.v1.BalancerStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** The progress of a rolling upgrade: which release each process runs, as the nodes report it. */
public record UpgradeReport(ClusterView view) {
  /** Returns whether the node belongs to a group. Other nodes may be down during an upgrade. */
  public boolean isMember(ClusterView.Node node) {
    return view.groups().stream().anyMatch(group -> group.member(node.id()).isPresent());
  }

  /** Returns whether the node is reachable and supports the newest feature level. */
  public static boolean isUpToDate(ClusterView.Node node) {
    return node.answers() && node.status().getNewestLevel() >= Levels.NEWEST;
  }

  /** Returns the highest feature level that any node has read, or 0 if none answers. */
  public int level() {
    return statuses().stream().mapToInt(NodeStatus::getLevel).reduce(0, Math::max);
  }

  /** Returns the highest feature level that this release and all reachable nodes support. */
  public int commonLevel() {
    return statuses().stream()
        .mapToInt(NodeStatus::getNewestLevel)
        .reduce(Levels.NEWEST, Math::min);
  }

  /** Returns whether every reachable node that supports the newest level has seen it in effect. */
  public boolean isLevelPropagated() {
    return view.nodes().stream()
        .filter(UpgradeReport::isUpToDate)
        .allMatch(node -> node.status().getLevel() >= Levels.NEWEST);
  }

  /** Each balancer connects to every node, so the longest of the nodes' lists is used. */
  public List<BalancerStatus> balancers() {
    List<BalancerStatus> balancers = new ArrayList<>(oldBalancers());
    balancers.addAll(longest(status -> balancersOf(status, /* old= */ false)));
    return balancers;
  }

  public List<BalancerStatus> oldBalancers() {
    return longest(status -> balancersOf(status, /* old= */ true));
  }

  private static List<BalancerStatus> balancersOf(NodeStatus status, boolean old) {
    return status.getBalancersList().stream()
        .filter(balancer -> (balancer.getProgram().getNewestLevel() < Levels.NEWEST) == old)
        .toList();
  }

  /** Returns why the upgrade cannot be finalized. {@code force} ignores older balancers. */
  public List<String> obstacles(boolean force) {
    List<String> obstacles = new ArrayList<>();
    for (ClusterView.Node node : blockingNodes()) {
      obstacles.add(
          node.name()
              + (node.answers()
                  ? describeRelease(node.status().getNewestLevel())
                  : " does not answer"));
    }
    // Only a leader is guaranteed to know all of its group's members.
    for (ClusterView.Group group : view.groups()) {
      if (group.leader() == null) {
        obstacles.add(group.name() + " has no leader");
      } else if (group.changing()) {
        obstacles.add("the members of " + group.name() + " are changing");
      }
    }
    if (!force) {
      oldBalancers()
          .forEach(each ->
              obstacles.add(
                  "the balancer at "
                      + each.getAddress()
                      + describeRelease(each.getProgram().getNewestLevel())));
    }
    return obstacles;
  }

  /** Returns the nodes that finalizing requires, but that are unreachable or not upgraded. */
  public List<ClusterView.Node> blockingNodes() {
    // A node without replicas may receive some at any time, so it too must support the new formats
    // if it is running.
    return view.nodes().stream()
        .filter(node -> isMember(node) || node.answers())
        .filter(node -> !isUpToDate(node))
        .toList();
  }

  private static String describeRelease(int newestLevel) {
    return " runs release " + Levels.release(newestLevel);
  }

  private <T> List<T> longest(Function<NodeStatus, List<T>> list) {
    return statuses().stream().map(list).max(Comparator.comparingInt(List::size)).orElse(List.of());
  }

  private List<NodeStatus> statuses() {
    return view.nodes().stream()
        .filter(ClusterView.Node::answers)
        .map(ClusterView.Node::status)
        .toList();
  }
}
