package dev.flotilla.control.restart;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Restart;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The safety checks of a rolling restart: whether a node may stop now, and whether it has caught up
 * after restarting. The checks perform no I/O.
 */
public record RestartRule(ClusterView view) {
  /**
   * Returns the reasons why the node must not stop now, or an empty list if it may. Each of the
   * node's groups needs a leader, a stable membership, and a majority formed by other voters that
   * have caught up.
   *
   * @param allowDowntime whether a group that is too small to ever spare a voter may be unavailable
   *     during the restart
   */
  public List<String> obstacles(int node, ClusterState state, boolean allowDowntime) {
    List<String> obstacles = new ArrayList<>();
    for (Group group : view.groups()) {
      GroupSpec spec = state.groupSpecs().getOrDefault(group.id(), GroupSpec.getDefaultInstance());
      if (involvesNode(node, group, spec)) {
        obstacle(node, group, spec, allowDowntime).ifPresent(obstacles::add);
      }
    }
    return obstacles;
  }

  private static boolean involvesNode(int node, Group group, GroupSpec spec) {
    return spec.getState() != GroupState.GROUP_STATE_REMOVED
        && (group.member(node).isPresent() || spec.getReplicaMove().getTo() == node);
  }

  private Optional<String> obstacle(int node, Group group, GroupSpec spec, boolean allowDowntime) {
    if (group.leader() == null) {
      return Optional.of(group.name() + " has no leader");
    }
    // A node that is already down may restart during a membership change. The change may be waiting
    // for that node, and each would otherwise wait for the other.
    if (isReachable(node) && (spec.hasReplicaMove() || isMembershipChanging(group))) {
      return Optional.of("the members of " + group.name() + " are changing");
    }
    List<Member> others = group.voters().stream().filter(it -> it.node().id() != node).toList();
    boolean needsNode = needsForQuorum(group, node);
    if (needsNode && !allowDowntime) {
      return Optional.of(group.name() + " has too few voters to spare one");
    }
    List<Member> unreliable =
        others.stream().filter(it -> !voterProblem(it, group).isEmpty()).toList();
    return others.size() - unreliable.size() >= (needsNode ? others.size() : majority(group))
        ? Optional.empty()
        : Optional.of(
            "%s would lose its majority: %s"
                .formatted(
                    group.name(),
                    unreliable.stream()
                        .map(it -> it.node().name() + " " + voterProblem(it, group))
                        .collect(Collectors.joining(", "))));
  }

  /** Returns whether a membership change is in progress, or a learner is waiting to be promoted. */
  private static boolean isMembershipChanging(Group group) {
    Member leader = group.leader();
    return group.changing()
        || (leader != null
            && leader.replica().getMembersList().stream().anyMatch(it -> it.getPromote()));
  }

  /** Returns the groups that have no quorum without the node, even if all others are healthy. */
  public List<String> groupsThatNeed(int node) {
    return view.groups().stream()
        .filter(group -> needsForQuorum(group, node))
        .map(Group::name)
        .toList();
  }

  private static boolean needsForQuorum(Group group, int node) {
    return group.member(node).filter(Member::voter).isPresent()
        && group.voters().size() - 1 < majority(group);
  }

  private static int majority(Group group) {
    return group.voters().size() / 2 + 1;
  }

  public List<String> groupsLedBy(int node) {
    return view.groups().stream()
        .filter(group -> group.member(node).filter(it -> it.equals(group.leader())).isPresent())
        .map(Group::name)
        .toList();
  }

  /** Returns why a voter cannot be relied on, such as {@code is behind}, or an empty string. */
  private static String voterProblem(Member member, Group group) {
    // Require the voter's own response to the status poll. The leader may report recent contact
    // with a voter whose process has since exited.
    if (!member.node().answers()) {
      return "does not answer";
    }
    if (member.state() == State.FAILED) {
      return "has failed";
    }
    if (member.node().status().getDiskFull()) {
      return "has a full disk";
    }
    if (member.state() != State.LEADER && member.state() != State.FOLLOWER) {
      return "does not vote yet";
    }
    Member leader = group.leader();
    boolean caughtUp =
        leader != null
            && member.replica().getOutOfService().isEmpty()
            && (member.equals(leader)
                || ReplicaLag.isCaughtUp(member.node().id(), member.replica(), leader.replica()));
    return caughtUp ? "" : "is behind";
  }

  /**
   * Returns why the restart is not complete, such as {@code is behind in g1}, or empty if it is.
   */
  public Optional<String> incompleteReason(Restart restart) {
    int id = restart.getNode();
    if (!isReachable(id)) {
      return Optional.of("does not answer");
    }
    if (!isNewProcess(view.node(id).orElseThrow().status(), restart)) {
      return Optional.of("still runs its old process");
    }
    for (Group group : view.groups()) {
      Member member = group.member(id).orElse(null);
      if (member != null) {
        String problem = group.leader() == null ? "has no leader" : voterProblem(member, group);
        if (!problem.isEmpty()) {
          return Optional.of(problem + " in " + group.name());
        }
      }
    }
    return Optional.empty();
  }

  /** Uptime is checked too, because in a container the new process has the same pid. */
  private boolean isNewProcess(NodeStatus status, Restart restart) {
    long sinceBegin = Math.max(0, view.atMillis() - restart.getStartedAtMillis());
    // Half of the old uptime serves as a margin for slow responses and clock skew.
    return status.getPid() != restart.getPid()
        || status.getUptimeMillis() < sinceBegin + restart.getUptimeMillis() / 2;
  }

  private boolean isReachable(int node) {
    return view.node(node).filter(ClusterView.Node::answers).isPresent();
  }
}
