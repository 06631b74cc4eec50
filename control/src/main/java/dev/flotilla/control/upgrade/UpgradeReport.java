package dev.flotilla.control.upgrade;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.proto.admin.v1.BalancerStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.level.Levels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** Which release each process of a cluster runs, by what its nodes report. */
public record UpgradeReport(ClusterView view) {
  /** Whether the node belongs to a group. Other nodes may be down during an upgrade. */
  public boolean isMember(ClusterView.Node node) {
    return view.groups().stream().anyMatch(group -> group.member(node.id()).isPresent());
  }

  /** Whether the node answers and runs a version that knows the newest level. */
  public static boolean isUpToDate(ClusterView.Node node) {
    return node.answers() && node.status().getNewestLevel() >= Levels.NEWEST;
  }

  /** The highest level that a node has learned from {@code meta}. */
  public int level() {
    return statuses().stream().mapToInt(NodeStatus::getLevel).reduce(Levels.V0_1, Math::max);
  }

  /** The highest level that this version and all nodes that answer know. */
  public int commonLevel() {
    return statuses().stream()
        .mapToInt(NodeStatus::getNewestLevel)
        .reduce(Levels.NEWEST, Math::min);
  }

  /** Whether all nodes that answer and could know the newest level do know it. */
  public boolean isSettled() {
    return view.nodes().stream()
        .filter(UpgradeReport::isUpToDate)
        .allMatch(node -> node.status().getLevel() >= Levels.NEWEST);
  }

  /** A balancer has one connection to each node, so the lists of two nodes must not be added. */
  public List<BalancerStatus> balancers() {
    List<BalancerStatus> balancers = new ArrayList<>(oldBalancers());
    balancers.addAll(longest(status -> balancersOf(status, false)));
    return balancers;
  }

  public List<BalancerStatus> oldBalancers() {
    return longest(status -> balancersOf(status, true));
  }

  private static List<BalancerStatus> balancersOf(NodeStatus status, boolean old) {
    return status.getBalancersList().stream()
        .filter(balancer -> (balancer.getProgram().getNewestLevel() < Levels.NEWEST) == old)
        .toList();
  }

  /** The addresses of all connections from clients of release 0.1, nodes and balancers included. */
  public List<String> oldClients() {
    return statuses().stream()
        .flatMap(status -> status.getOldClientsList().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * What keeps the cluster from being finalized; empty when nothing does.
   *
   * @param force whether balancers of an earlier release may be connected
   */
  public List<String> obstacles(boolean force) {
    List<String> obstacles = new ArrayList<>();
    for (ClusterView.Node node : nodesInTheWay()) {
      obstacles.add(
          node.name()
              + (node.answers() ? runs(node.status().getNewestLevel()) : " does not answer"));
    }
    // Only a leader is sure to know all members.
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
                      + runs(each.getProgram().getNewestLevel())));
    }
    return obstacles;
  }

  /** The nodes that are needed for finalizing, and are silent or run an earlier release. */
  public List<ClusterView.Node> nodesInTheWay() {
    // From level 3 on, a node without replicas may get some at any time.
    return view.nodes().stream()
        .filter(node -> isMember(node) || (node.answers() && level() >= Levels.V0_2))
        .filter(node -> !isUpToDate(node))
        .toList();
  }

  private static String runs(int newestLevel) {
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
