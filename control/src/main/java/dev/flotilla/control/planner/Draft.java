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

/** The cluster as it will be once the running steps, and those planned so far, are done. */
final class Draft {
  /** A rule that only improves the placement looks this many steps ahead. */
  static final int HORIZON = 256;

  final ClusterState state;
  final SiteRule sites;
  final Crowding crowding;
  final List<PlanStep> running = new ArrayList<>();
  final List<PlanStep> steps = new ArrayList<>();

  /** {@code meta} first, because no step of another group can be taken without it. */
  final List<DraftGroup> groups = new ArrayList<>();

  private final SortedMap<Integer, DraftNode> nodes = new TreeMap<>();

  /** Of the moves of replicas that run or start. */
  int urgentMoves;

  int otherMoves;

  /** Of those that wait only for their turn, or for time to pass. */
  int queuedMoves;

  Draft(ClusterState state, NodeReports reports, HealthView health) {
    this.state = state;
    sites = new SiteRule(PlacementSettings.of(state.placement()).sites());
    crowding = new Crowding(sites);
    addNodes(reports, health);
    SortedMap<Integer, DraftGroup> byId = new TreeMap<>();
    for (GroupSpec spec : state.specs().values()) {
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
            // A member that has not run since the cluster began to record its nodes.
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
        && (group.report == null || replica.getTerm() > group.report.getTerm())) {
      group.report = replica;
      group.leader = node;
    }
  }

  private void addMembers(DraftGroup group) {
    for (Member member : state.members(group.id)) {
      DraftNode node = nodes.get(member.getNode());
      if (node != null) {
        (member.getVoter() ? group.voters : group.learners).add(node);
        node.groups.add(group);
        node.replicas++;
      }
    }
    if (group.leader != null) {
      group.leader.led.add(group);
    }
  }

  private void addRunningSteps(DraftGroup group) {
    if (group.spec.hasReplicaMove()) {
      PlanStep step = PlanStep.ofReplicaMove(group.spec);
      running.add(step);
      count(step, group, nodes.get(step.from()), nodes.get(step.to()));
    }
    if (group.spec.hasLeaderMove()) {
      PlanStep step = PlanStep.ofLeaderMove(group.spec);
      running.add(step);
      count(step, group, nodes.get(step.from()), nodes.get(step.to()));
    }
  }

  /** Ascending by id. */
  Collection<DraftNode> nodes() {
    return nodes.values();
  }

  /** The voters that the group's leader has now, whatever steps run or are planned. */
  List<DraftNode> presentVoters(DraftGroup group) {
    return group.report == null
        ? List.of()
        : group.report.getVotersList().stream()
            .flatMap(id -> Stream.ofNullable(nodes.get(id)))
            .toList();
  }

  /** Plans a step, which starts unless a brake holds it. Later steps take it as done either way. */
  void add(
      PlacementRule rule,
      DraftGroup group,
      DraftNode from,
      DraftNode to,
      String reason,
      Optional<String> brake) {
    PlanStep step = PlanStep.of(rule, group.id, from.id, to.id, reason, brake);
    steps.add(step);
    if (step.waits() && rule.movesReplica() && Brakes.undisturbed(group).isEmpty()) {
      queuedMoves++;
    }
    count(step, group, from, to);
  }

  /** Notes a step that has no target yet. It changes nothing for later steps. */
  void addBlocked(PlacementRule rule, DraftGroup group, DraftNode from, String reason, String why) {
    steps.add(PlanStep.of(rule, group.id, from.id, 0, reason, Optional.of(why)));
  }

  private void count(
      PlanStep step, DraftGroup group, @Nullable DraftNode from, @Nullable DraftNode to) {
    if (step.rule().movesLeader()) {
      group.movesLeader = true;
      lead(group, to);
      return;
    }
    group.movesReplica = true;
    // Of a running move, the members in meta may show the arrival, the departure or both.
    boolean leaves = from != null && (group.voters.remove(from) || group.learners.remove(from));
    if (from != null && leaves) {
      from.groups.remove(group);
      from.replicas -= step.waits() ? 0 : 1;
    }
    if (to != null) {
      if (!group.has(to)) {
        to.groups.add(group);
        to.replicas += step.waits() ? 0 : 1;
      }
      if (!group.voters.contains(to)) {
        group.learners.remove(to);
        group.voters.add(to);
        to.arrivingBytes += group.bytes;
      }
    }
    if (!step.waits()) {
      if (to != null) {
        to.receives = group;
      }
      urgentMoves += step.rule().isUrgent() ? 1 : 0;
      otherMoves += step.rule().isUrgent() ? 0 : 1;
    }
  }

  private static void lead(DraftGroup group, @Nullable DraftNode to) {
    if (group.leader != null) {
      group.leader.led.remove(group);
    }
    group.leader = to;
    if (to != null) {
      to.led.add(group);
    }
  }
}
