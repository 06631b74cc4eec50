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

/** Whether a node may stop now, and whether it is back. Pure. */
public record RestartRule(ClusterView view) {
  /**
   * Why the node must not stop now; empty when it may. Each of its groups needs a leader, members
   * that are not changing, and a majority of other voters that have caught up.
   *
   * @param allowDowntime whether a group that can never spare a voter may wait for this one
   */
  public List<String> obstacles(int node, ClusterState state, boolean allowDowntime) {
    List<String> obstacles = new ArrayList<>();
    for (Group group : view.groups()) {
      GroupSpec spec = state.specs().getOrDefault(group.id(), GroupSpec.getDefaultInstance());
      if (concerns(node, group, spec)) {
        obstacle(node, group, spec, allowDowntime).ifPresent(obstacles::add);
      }
    }
    return obstacles;
  }

  private static boolean concerns(int node, Group group, GroupSpec spec) {
    return spec.getState() != GroupState.GROUP_STATE_REMOVED
        && (group.member(node).isPresent() || spec.getReplicaMove().getTo() == node);
  }

  private Optional<String> obstacle(int node, Group group, GroupSpec spec, boolean allowDowntime) {
    if (group.leader() == null) {
      return Optional.of(group.name() + " has no leader");
    }
    // A change that waits for a node that is down must not keep that node from starting.
    if (answers(node) && (spec.hasReplicaMove() || isChanging(group))) {
      return Optional.of("the members of " + group.name() + " are changing");
    }
    List<Member> others = group.voters().stream().filter(it -> it.node().id() != node).toList();
    boolean needsNode = needs(group, node);
    if (needsNode && !allowDowntime) {
      return Optional.of(group.name() + " has too few voters to spare one");
    }
    List<Member> lacking = others.stream().filter(it -> !lack(it, group).isEmpty()).toList();
    return others.size() - lacking.size() >= (needsNode ? others.size() : majority(group))
        ? Optional.empty()
        : Optional.of(
            "%s would lose its majority: %s"
                .formatted(
                    group.name(),
                    lacking.stream()
                        .map(it -> it.node().name() + " " + lack(it, group))
                        .collect(Collectors.joining(", "))));
  }

  private static boolean isChanging(Group group) {
    Member leader = group.leader();
    return group.changing()
        || (leader != null
            && leader.replica().getMembersList().stream().anyMatch(it -> it.getPromote()));
  }

  /** The groups that cannot serve without the node, however healthy the others are. */
  public List<String> groupsThatNeed(int node) {
    return view.groups().stream().filter(group -> needs(group, node)).map(Group::name).toList();
  }

  private static boolean needs(Group group, int node) {
    return group.member(node).filter(Member::voter).isPresent()
        && group.voters().size() - 1 < majority(group);
  }

  private static int majority(Group group) {
    return group.voters().size() / 2 + 1;
  }

  /** The groups that the node leads. */
  public List<String> groupsLedBy(int node) {
    return view.groups().stream()
        .filter(group -> group.member(node).filter(it -> it.equals(group.leader())).isPresent())
        .map(Group::name)
        .toList();
  }

  /** What a voter lacks to be relied on, as in {@code is behind}; empty when it lacks nothing. */
  private static String lack(Member member, Group group) {
    // Each must answer itself. The leader's recent contact may be with a process that has ended.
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

  /** Why a restart is not over, as in {@code is behind in g1}; empty when it is. */
  public Optional<String> whyNotBack(Restart restart) {
    int id = restart.getNode();
    if (!answers(id)) {
      return Optional.of("does not answer");
    }
    if (!isNewProcess(view.node(id).orElseThrow().status(), restart)) {
      return Optional.of("still runs its old process");
    }
    for (Group group : view.groups()) {
      Member member = group.member(id).orElse(null);
      if (member != null) {
        String lack = group.leader() == null ? "has no leader" : lack(member, group);
        if (!lack.isEmpty()) {
          return Optional.of(lack + " in " + group.name());
        }
      }
    }
    return Optional.empty();
  }

  /** In a container, every process of a node has the same id. */
  private boolean isNewProcess(NodeStatus status, Restart restart) {
    long sinceBegin = Math.max(0, view.atMillis() - restart.getStartedAtMillis());
    // Half of the old uptime is a margin for slow answers and for two clocks.
    return status.getPid() != restart.getPid()
        || status.getUptimeMillis() < sinceBegin + restart.getUptimeMillis() / 2;
  }

  private boolean answers(int node) {
    return view.node(node).filter(ClusterView.Node::answers).isPresent();
  }
}
