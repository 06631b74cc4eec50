package dev.flotilla.control.planner;

import com.google.protobuf.MessageLite;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.control.health.Score;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.control.v1.Cause;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Placement;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** A plain-data model of a cluster, to which tests apply the planner's steps. */
final class ModelCluster {
  static final long GIB = 1L << 30;
  static final long DISK = 100 * GIB;
  static final NodeHealth DEGRADED =
      new NodeHealth(
          Liveness.LIVENESS_ALIVE,
          Score.PERFECT,
          HealthMark.newBuilder().setDegradedSinceMillis(1).setReason("it loses packets").build());

  private static final MetaCopy.Entry TABLE =
      entry(
          ClusterLayout.newBuilder()
              .setEpoch(1)
              .addAllSlotOwners(Collections.nCopies(Slots.COUNT, 1))
              .build());

  static final class Node {
    final NodeSpec.Builder spec;
    NodeHealth health = NodeHealth.HEALTHY;
    long startedMillis;
    long heapBytes;

    Node(NodeSpec.Builder spec) {
      this.spec = spec;
    }
  }

  static final class Group {
    final GroupSpec.Builder spec;
    final List<Integer> voters;
    int leader;
    long term = 1;
    long bytes;

    /** The node that last received a request to transfer the leadership, and when. */
    int transferredBy;

    long transferredMillis;

    Group(GroupSpec.Builder spec, List<Integer> voters) {
      this.spec = spec;
      this.voters = new ArrayList<>(voters);
      this.leader = voters.getFirst();
    }
  }

  final SortedMap<Integer, Node> nodes = new TreeMap<>();
  final SortedMap<Integer, Group> groups = new TreeMap<>();

  /** Further records of {@code meta}, by key. */
  final Map<String, MessageLite> records = new TreeMap<>();

  /** All steps that have been started. */
  final List<PlanStep> history = new ArrayList<>();

  long nowMillis = 1_000_000_000;
  private PlacementSettings settings = PlacementSettings.DEFAULT;

  /** Adds one node per given zone, each with the next id and on a separate host. */
  ModelCluster addNodes(String... zones) {
    for (String zone : zones) {
      int id = nodes.size() + 1;
      nodes.put(
          id,
          new Node(
              NodeSpec.newBuilder()
                  .setId(id)
                  .setName("n" + id)
                  .setAddress("host" + id + ":7001")
                  .setZone(zone)
                  .setIncarnation(id)
                  .setState(NodeState.NODE_STATE_ACTIVE)));
    }
    return this;
  }

  /** Adds a group without slots, led by its first voter. */
  ModelCluster addGroup(Integer... voters) {
    int id = groups.size() + 1;
    GroupSpec.Builder spec =
        GroupSpec.newBuilder()
            .setId(id)
            .setName("g" + id)
            .setKind(GroupKind.GROUP_KIND_MVCC)
            .setState(GroupState.GROUP_STATE_ACTIVE);
    groups.put(id, new Group(spec, List.of(voters)));
    return this;
  }

  Node node(int id) {
    return nodes.get(id);
  }

  Group group(int id) {
    return groups.get(id);
  }

  ModelCluster set(String key, String value) {
    settings = settings.with(key, value);
    return this;
  }

  /** Sets the health of the nodes, and elects new leaders where needed. */
  void fail(NodeHealth health, int... ids) {
    for (int id : ids) {
      node(id).health = health;
    }
    groups.values().forEach(this::electIfNeeded);
  }

  private void electIfNeeded(Group group) {
    List<Integer> live = liveVoters(group);
    if (!live.contains(group.leader) || 2 * live.size() <= group.voters.size()) {
      group.leader = 2 * live.size() > group.voters.size() ? live.getFirst() : 0;
      group.term++;
    }
  }

  List<Integer> liveVoters(Group group) {
    return group.voters.stream().filter(voter -> node(voter).health.isAlive()).toList();
  }

  private static MetaCopy.Entry entry(MessageLite record) {
    return new MetaCopy.Entry(record.toByteString(), 1);
  }

  ClusterState state() {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();
    entries.put(StateKeys.SLOTS, TABLE);
    entries.put(
        StateKeys.FEATURE_LEVEL, entry(ClusterLevel.newBuilder().setLevel(Levels.NEWEST).build()));
    entries.put(StateKeys.PLACEMENT, entry(settings.storeIn(Placement.getDefaultInstance())));
    nodes.forEach((id, node) -> entries.put(StateKeys.NODES + id, entry(node.spec.build())));
    groups.forEach((id, group) -> {
      GroupLayout.Builder layout = GroupLayout.newBuilder().setId(id).setName(group.spec.getName());
      group.voters.forEach(
          voter -> layout.getMembersBuilder().addMembersBuilder().setNode(voter).setVoter(true));
      entries.put(StateKeys.GROUPS + id, entry(layout.build()));
      entries.put(StateKeys.GROUP_SPECS + id, entry(group.spec.build()));
    });
    records.forEach((key, record) -> entries.put(key, entry(record)));
    return ClusterState.of(new MetaCopy(1, entries)).orElseThrow();
  }

  NodeReports reports() {
    SortedMap<Integer, NodeStatus.Builder> statuses = new TreeMap<>();
    nodes.forEach((id, node) -> {
      if (node.health.isAlive()) {
        statuses.put(
            id,
            NodeStatus.newBuilder()
                .setNode(id)
                .setIncarnation(id)
                .setUptimeMillis(nowMillis - node.startedMillis)
                .setHeapBytes(node.heapBytes)
                .setDiskTotalBytes(DISK)
                .setDiskUsableBytes(DISK));
      }
    });
    for (Group group : groups.values()) {
      for (int voter : liveVoters(group)) {
        NodeStatus.Builder status = statuses.get(voter);
        status.addReplicas(replica(group, voter));
        status.setDiskUsableBytes(status.getDiskUsableBytes() - group.bytes);
      }
    }
    SortedMap<Integer, NodeStatus> built = new TreeMap<>();
    statuses.forEach((id, status) -> built.put(id, status.build()));
    return new NodeReports(built);
  }

  private ReplicaStatus replica(Group group, int node) {
    ReplicaStatus.Builder replica =
        ReplicaStatus.newBuilder()
            .setGroup(group.spec.getId())
            .setRole(node == group.leader ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
            .setLeader(group.leader)
            .setTerm(group.term)
            .setLastIndex(100)
            .addAllVoters(group.voters)
            .setMembershipSettled(true)
            .setStateBytes(group.bytes);
    if (node == group.transferredBy) {
      replica.setSinceTransferMillis(nowMillis - group.transferredMillis);
    }
    if (node == group.leader) {
      liveVoters(group).stream()
          .filter(peer -> peer != node)
          .forEach(peer -> replica.addPeersBuilder().setNode(peer).setState("replicate"));
    }
    return replica.build();
  }

  Plan plan() {
    return plan(reports());
  }

  Plan plan(NodeReports reports) {
    SortedMap<Integer, NodeHealth> health = new TreeMap<>();
    nodes.forEach((id, node) -> health.put(id, node.health));
    return Planner.plan(state(), reports, new HealthView(health), nowMillis);
  }

  /** Records the due steps as running. */
  void start(Plan plan) {
    for (PlanStep step : plan.startableSteps()) {
      history.add(step);
      GroupSpec.Builder spec = group(step.group()).spec;
      Cause cause = Cause.newBuilder().setRule(step.rule().text()).build();
      if (step.rule().movesLeader()) {
        spec.getLeaderMoveBuilder()
            .setTerm(group(step.group()).term)
            .setFrom(step.from())
            .setTo(step.to())
            .setCause(cause);
      } else if (step.rule().movesReplica()) {
        spec.getReplicaMoveBuilder().setFrom(step.from()).setTo(step.to()).setCause(cause);
      }
    }
    plan.drained().forEach(id -> node(id).spec.setState(NodeState.NODE_STATE_REMOVED));
  }

  /** Completes the group's running steps. A transfer's record stays until a report shows it. */
  void finish(Group group) {
    if (group.spec.hasLeaderMove() && group.spec.getLeaderMove().getTerm() == group.term) {
      group.transferredBy = group.leader;
      group.transferredMillis = nowMillis;
      group.leader = group.spec.getLeaderMove().getTo();
      group.term++;
    }
    if (group.spec.hasReplicaMove()) {
      var move = group.spec.getReplicaMove();
      group.voters.set(group.voters.indexOf(move.getFrom()), move.getTo());
      group.spec.setMembersChangedAtMillis(nowMillis);
    }
    group.spec.clearReplicaMove();
    electIfNeeded(group);
  }

  /** Ends the transfers that these reports show, as the driver does. */
  void endTransfers(NodeReports reports) {
    groups.forEach((id, group) -> {
      long term = reports.leaderOf(id).map(ReplicaStatus::getTerm).orElse(0L);
      if (term > group.spec.getLeaderMove().getTerm()) {
        group.spec.clearLeaderMove();
      }
    });
  }

  /** Takes steps, each of which lasts longer than any cooldown, until none is due. */
  Plan settle() {
    for (int round = 0; round < 500; round++) {
      Plan plan = plan();
      if (plan.startableSteps().isEmpty() && plan.drained().isEmpty()) {
        return plan;
      }
      start(plan);
      groups.values().forEach(this::finish);
      groups.values().forEach(group -> group.spec.clearLeaderMove());
      nowMillis += 3_600_000;
    }
    throw new AssertionError("the plan does not become empty: " + plan().startableSteps());
  }

  /** Counts how often the function returns each live, active node over all groups. */
  SortedMap<Integer, Integer> count(Function<Group, Stream<Integer>> nodesOf) {
    SortedMap<Integer, Integer> counts = new TreeMap<>();
    nodes.forEach((id, node) -> {
      if (node.health.isAlive() && node.spec.getState() == NodeState.NODE_STATE_ACTIVE) {
        counts.put(id, 0);
      }
    });
    groups.values().stream()
        .flatMap(nodesOf)
        .forEach(node -> counts.computeIfPresent(node, (_, count) -> count + 1));
    return counts;
  }

  SortedMap<Integer, Integer> replicas() {
    return count(group -> group.voters.stream());
  }

  SortedMap<Integer, Integer> leaders() {
    return count(group -> Stream.of(group.leader));
  }

  /** The difference between the highest and the lowest count. */
  static int spread(Map<Integer, Integer> counts) {
    IntSummaryStatistics all = counts.values().stream().mapToInt(n -> n).summaryStatistics();
    return all.getMax() - all.getMin();
  }

  /**
   * Formats the planned steps like {@code repair g1 3>4}. A waiting step has its reason after a
   * colon.
   */
  List<String> steps() {
    return plan().steps().stream().map(ModelCluster::text).toList();
  }

  static String text(PlanStep step) {
    return "%s g%s %s>%s%s"
        .formatted(
            step.rule().text(),
            step.group(),
            step.from(),
            step.to(),
            step.isWaiting() ? ": " + step.waitsFor() : "");
  }
}
