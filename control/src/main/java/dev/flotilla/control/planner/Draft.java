package dev.flotilla.control.planner;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The working model from which replica and leader placement is planned. Placement rules add steps
 * (replica moves and leadership transfers), and the draft shows the cluster as it will be once the
 * running steps, and those planned so far, are done.
 */
final class Draft {
  /** The maximum number of steps that a rule plans ahead if it only optimizes the placement. */
  static final int MAX_STEPS_PER_RULE = 256;

  final ClusterState state;

  final SiteRule sites;

  final ColocationPenalty colocationPenalty;

  final List<PlanStep> running = new ArrayList<>();
  final List<PlanStep> steps = new ArrayList<>();

  /** The groups, with the metadata group first, because all other groups' steps depend on it. */
  final List<DraftGroup> groups = new ArrayList<>();

  private final SortedMap<Integer, DraftNode> nodes = new TreeMap<>();

  /** The number of running or starting replica moves that leave a dead or draining node. */
  int urgentMoves;

  int nonUrgentMoves;

  /** The number of replica moves that are waiting only for other moves or for a delay to expire. */
  int queuedMoves;

  Draft(ClusterState state, NodeReports reports, HealthView health) {
    this.state = state;
    sites = new SiteRule(PlacementSettings.of(state.placement()).sites());
    colocationPenalty = new ColocationPenalty(sites);
    addNodes(reports, health);
    SortedMap<Integer, DraftGroup> byId = new TreeMap<>();
    for (GroupSpec spec : state.groupSpecs().values()) {
      if (spec.getState() != GroupState.GROUP_STATE_REMOVED) {
        byId.put(spec.getId(), new DraftGroup(spec));
      }
    }
    for (DraftNode node : nodes.values()) {
      for (ReplicaStatus replica : node.status.getReplicasList()) {
        DraftGroup group = byId.get(replica.getGroup());
        if (group != null) {
          addReport(group, node, replica);
        }
      }
    }
    groups.addAll(byId.values());
    groups.sort(Comparator.comparing(group -> !group.name.equals(GroupView.META)));
    groups.forEach(this::addMembers);
    groups.forEach(this::addRunningSteps);
  }

  private void addNodes(NodeReports reports, HealthView health) {
    Map<String, Integer> zones = new TreeMap<>(Map.of("", 0));
    Map<String, Integer> machines = new TreeMap<>();
    state
        .addresses()
        .forEach((id, address) -> {
          NodeSpec spec = state.nodes().get(id);
          if (spec == null) {
            // Nodes register a spec at startup, but this one has not started since its upgrade from
            // a release that did not.
            spec =
                NodeSpec.newBuilder()
                    .setId(id)
                    .setName("n" + id)
                    .setState(NodeState.NODE_STATE_ACTIVE)
                    .build();
          }
          zones.putIfAbsent(spec.getZone(), zones.size());
          String host = address.substring(0, Math.max(0, address.lastIndexOf(':')));
          machines.putIfAbsent(host, machines.size());
          nodes.put(
              id,
              new DraftNode(
                  spec,
                  health.of(id),
                  reports.nodes().get(id),
                  zones.getOrDefault(spec.getZone(), 0),
                  machines.getOrDefault(host, 0),
                  sites.rank(spec.getZone())));
        });
  }

  private static void addReport(DraftGroup group, DraftNode node, ReplicaStatus replica) {
    group.replicas.put(node.id, replica);
    group.bytes = Math.max(group.bytes, replica.getStateBytes());
    if (replica.getRole() == Role.ROLE_LEADER
        && (group.leaderStatus == null || replica.getTerm() > group.leaderStatus.getTerm())) {
      group.leaderStatus = replica;
      group.leader = node;
    }
  }

  private void addMembers(DraftGroup group) {
    for (Member member : state.members(group.id)) {
      DraftNode node = nodes.get(member.getNode());
      if (node != null) {
        (member.getVoter() ? group.voters : group.learners).add(node);
        node.groups.add(group);
        node.replicaCount++;
      }
    }
    if (group.leader != null) {
      group.leader.ledGroups.add(group);
    }
  }

  private void addRunningSteps(DraftGroup group) {
    if (group.spec.hasReplicaMove()) {
      PlanStep step = PlanStep.ofReplicaMove(group.spec);
      running.add(step);
      applyStep(step, group, nodes.get(step.from()), nodes.get(step.to()));
    }
    if (group.spec.hasLeaderMove()) {
      PlanStep step = PlanStep.ofLeaderMove(group.spec);
      running.add(step);
      applyStep(step, group, nodes.get(step.from()), nodes.get(step.to()));
    }
  }

  /** Returns the nodes, sorted by id. */
  Collection<DraftNode> nodes() {
    return nodes.values();
  }

  /** Returns the voters that the leader currently reports, ignoring running and planned steps. */
  List<DraftNode> currentVoters(DraftGroup group) {
    return group.leaderStatus == null
        ? List.of()
        : group.leaderStatus.getVotersList().stream()
            .flatMap(id -> Stream.ofNullable(nodes.get(id)))
            .toList();
  }

  /** Plans a step, which starts unless it is blocked. Later steps treat it as done either way. */
  void add(
      PlacementRule rule,
      DraftGroup group,
      DraftNode from,
      DraftNode to,
      String reason,
      Optional<String> blockReason) {
    PlanStep step = PlanStep.of(rule, group.id, from.id, to.id, reason, blockReason);
    steps.add(step);
    // Leader balancing waits for the queued moves, so do not count a move that may be blocked
    // indefinitely, for example by a missing voter.
    if (step.isWaiting() && rule.movesReplica() && SafetyLimits.checkGroupStable(group).isEmpty()) {
      queuedMoves++;
    }
    applyStep(step, group, from, to);
  }

  /** Records a step that has no destination yet, without applying it to the model. */
  void addBlocked(
      PlacementRule rule, DraftGroup group, DraftNode from, String reason, String blockReason) {
    steps.add(PlanStep.of(rule, group.id, from.id, 0, reason, Optional.of(blockReason)));
  }

  private void applyStep(
      PlanStep step, DraftGroup group, @Nullable DraftNode from, @Nullable DraftNode to) {
    if (step.rule().movesLeader()) {
      group.movesLeader = true;
      setLeader(group, to);
      return;
    }
    group.movesReplica = true;
    // During a move, the stored membership may already show the new replica's addition, the old
    // one's removal, or both.
    boolean leaves = from != null && (group.voters.remove(from) || group.learners.remove(from));
    if (from != null && leaves) {
      from.groups.remove(group);
      from.replicaCount -= step.isWaiting() ? 0 : 1;
    }
    if (to != null) {
      if (!group.hasMember(to)) {
        to.groups.add(group);
        to.replicaCount += step.isWaiting() ? 0 : 1;
      }
      if (!group.voters.contains(to)) {
        group.learners.remove(to);
        group.voters.add(to);
        to.incomingBytes += group.bytes;
      }
    }
    if (!step.isWaiting()) {
      if (to != null) {
        to.incomingSnapshotGroup = group;
      }
      urgentMoves += step.rule().isUrgent() ? 1 : 0;
      nonUrgentMoves += step.rule().isUrgent() ? 0 : 1;
    }
  }

  private static void setLeader(DraftGroup group, @Nullable DraftNode to) {
    if (group.leader != null) {
      group.leader.ledGroups.remove(group);
    }
    group.leader = to;
    if (to != null) {
      to.ledGroups.add(group);
    }
  }
}
