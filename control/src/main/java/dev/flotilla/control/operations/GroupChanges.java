package dev.flotilla.control.operations;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.planner.NodeSelector;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.SiteRule;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.control.v1.Founder;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Resharding;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Validates and prepares the changes that add a group, remove one, or set its weight on the
 * consistent-hash ring. This class performs no I/O.
 */
final class GroupChanges {
  private static final int MAX_ID = 65_535;
  private static final int MIN_FAULT_TOLERANT_VOTERS = 3;
  private static final Pattern TRAILING_NUMBER = Pattern.compile("\\d{1,5}$");

  private final ClusterState state;

  private final NodeReports reports;

  private final long nowMillis;
  private final StateChange change;

  GroupChanges(ClusterState state, NodeReports reports, long nowMillis) {
    this.state = state;
    this.reports = reports;
    this.nowMillis = nowMillis;
    // Commit only if no group or node record is written concurrently. Otherwise two operators could
    // each remove one of the last two groups.
    this.change =
        new StateChange(state)
            .requireNoWrites(StateKeys.GROUP_SPECS)
            .requireNoWrites(StateKeys.NODES);
  }

  PreparedChange add(NewGroup request) {
    Names.check(request.name());
    GroupKind kind =
        switch (request.kind().toLowerCase(Locale.ROOT)) {
          case "kv" -> GroupKind.GROUP_KIND_KV;
          case "mvcc" -> GroupKind.GROUP_KIND_MVCC;
          default -> throw RefusedChange.invalid("The kind of a group is kv or mvcc.");
        };
    if (request.weight() != 0) {
      checkWeight(kind, request.weight());
    }
    Optional<GroupSpec> existing = state.groupNamed(request.name());
    if (existing.isPresent()) {
      return addExisting(existing.get(), kind, request);
    }
    List<NodeSpec> nodes =
        request.nodes().isEmpty() ? leastLoaded() : resolveNodes(request.nodes());
    change.requireUnchanged(StateKeys.PLACEMENT);
    // No site (a zone that is a data centre) should hold a majority of the voters.
    SiteRule sites = new SiteRule(PlacementSettings.of(state.placement()).sites());
    List<String> zones = nodes.stream().map(NodeSpec::getZone).toList();
    Optional<String> majority = sites.majoritySite(zones);
    if (majority.isPresent() && request.nodes().isEmpty()) {
      throw RefusedChange.conflict(
          ("The site %s would hold a majority of the voters of %s. Start a node in another site,"
                  + " or choose the nodes with --nodes.")
              .formatted(majority.get(), request.name()));
    }
    GroupSpec.Builder spec =
        GroupSpec.newBuilder()
            .setId(freeId(request.name(), kind))
            .setName(request.name())
            .setKind(kind)
            .setWeight(kind == GroupKind.GROUP_KIND_KV ? Math.max(1, request.weight()) : 0)
            // Pinning keeps rebalancing from moving replicas off the chosen nodes.
            .setPinned(!request.nodes().isEmpty())
            .setState(GroupState.GROUP_STATE_FOUNDING);
    Members.Builder members = Members.newBuilder();
    for (NodeSpec node : nodes) {
      spec.addFounders(
          Founder.newBuilder()
              .setNode(node.getId())
              .setIncarnation(node.getIncarnation())
              .setAddress(node.getAddress()));
      members.addMembers(
          Member.newBuilder().setNode(node.getId()).setAddress(node.getAddress()).setVoter(true));
    }
    change.put(spec.build());
    change.put(
        GroupLayout.newBuilder()
            .setId(spec.getId())
            .setName(spec.getName())
            .setKind(kind)
            .setMembers(members)
            .build());
    List<String> names = nodes.stream().map(NodeSpec::getName).toList();
    String warning = sites.warning(request.name(), zones).map(text -> " Then " + text).orElse("");
    return prepare(
        "Add %s on %s.%s".formatted(request.name(), String.join(", ", names), warning), names);
  }

  /**
   * Handles a request to add a group that already exists. A matching request succeeds, and cancels
   * the removal of a draining group.
   */
  private PreparedChange addExisting(GroupSpec spec, GroupKind kind, NewGroup request) {
    List<String> nodes =
        state.members(spec.getId()).stream()
            .map(member -> Names.ofNode(state, member.getNode()))
            .toList();
    boolean draining = spec.getState() == GroupState.GROUP_STATE_DRAINING;
    int weight = request.weight() == 0 ? spec.getWeight() : request.weight();
    if (isMeta(spec)
        || kind != spec.getKind()
        || (weight != spec.getWeight() && !draining)
        || !(request.nodes().isEmpty()
            || new TreeSet<>(request.nodes()).equals(new TreeSet<>(nodes)))) {
      throw RefusedChange.conflict(
          "The name %s is in use: by a group of the kind %s%s on %s."
              .formatted(
                  spec.getName(),
                  Names.of(spec.getKind()),
                  spec.getWeight() == 0 ? "" : " with the weight " + spec.getWeight(),
                  String.join(", ", nodes)));
    }
    if (!draining) {
      return prepare(spec.getName() + " is there already.", List.of());
    }
    // The share is automatic rebalancing's adjustment of the group's virtual nodes on the ring.
    change.put(
        spec.toBuilder()
            .setState(GroupState.GROUP_STATE_ACTIVE)
            .setWeight(weight)
            .clearShare()
            .build());
    return prepare("Keep %s, which was being removed.".formatted(spec.getName()), List.of());
  }

  PreparedChange remove(String name, boolean deleteData) {
    if (state.groupNamed(name).isEmpty()
        && state.groupSpecs().values().stream().anyMatch(spec -> spec.getName().equals(name))) {
      return prepare(name + " is removed already.", List.of());
    }
    GroupSpec spec = Names.findGroup(state, name);
    if (isMeta(spec)) {
      throw RefusedChange.conflict("meta holds the layout of the cluster, and cannot be removed.");
    }
    if (spec.getState() == GroupState.GROUP_STATE_DRAINING) {
      return prepare(name + " is being removed already.", List.of());
    }
    boolean bootstrapping = spec.getState() == GroupState.GROUP_STATE_FOUNDING;
    if (spec.getKind() == GroupKind.GROUP_KIND_MVCC && !deleteData) {
      throw RefusedChange.conflict(
          "%s is of the kind mvcc, so its keys cannot move. To delete them with it: --delete-data"
              .formatted(name));
    }
    if (spec.getKind() == GroupKind.GROUP_KIND_KV
        && state.groupSpecs().values().stream()
            .noneMatch(other -> other.getId() != spec.getId() && isOnRing(other))) {
      throw RefusedChange.conflict(
          "%s is the last group of the kind kv, so its keys have nowhere to go.".formatted(name));
    }
    if (bootstrapping || spec.getKind() == GroupKind.GROUP_KIND_MVCC) {
      change.put(
          spec.toBuilder()
              .setState(GroupState.GROUP_STATE_REMOVED)
              .clearReplicaMove()
              .clearLeaderMove()
              .build());
      change.delete(StateKeys.GROUPS + spec.getId());
    } else {
      change.put(spec.toBuilder().setState(GroupState.GROUP_STATE_DRAINING).build());
    }
    return prepare("Remove %s.".formatted(name), List.of());
  }

  PreparedChange setWeight(String name, int weight) {
    GroupSpec spec = Names.findGroup(state, name);
    checkWeight(spec.getKind(), weight);
    if (spec.getState() == GroupState.GROUP_STATE_DRAINING) {
      throw RefusedChange.conflict(
          "%1$s is being removed. To keep it: flotilla groups add %1$s --weight %2$s"
              .formatted(name, weight));
    }
    if (weight == spec.getWeight()) {
      return prepare("%s has the weight %s already.".formatted(name, weight), List.of());
    }
    change.put(spec.toBuilder().setWeight(weight).clearShare().build());
    return prepare(
        "Change the weight of %s from %s to %s.".formatted(name, spec.getWeight(), weight),
        List.of());
  }

  private PreparedChange prepare(String summary, List<String> nodes) {
    ClusterState after = change.result();
    PendingSlots transfers = PendingSlots.between(state.slots(), after.eventualSlots(), reports);
    if (!change.isEmpty() && transfers.slots() > 0) {
      checkLeaders(transfers);
      checkDisks(after, transfers);
      change.allowSlotMoves();
      change.put(
          // The record from which the migration's progress and remaining time are computed.
          Resharding.newBuilder()
              .setStartedAtMillis(nowMillis)
              .setSlots(transfers.slots())
              .build());
    }
    return new PreparedChange(change, summary, transfers.slots(), transfers.bytes(), nodes);
  }

  private void checkLeaders(PendingSlots transfers) {
    for (int group : transfers.groups()) {
      GroupSpec spec = state.groupSpecs().get(group);
      if (spec == null || spec.getState() == GroupState.GROUP_STATE_FOUNDING) {
        continue;
      }
      // An election is transient, so only the loss of a majority is a reason to reject the change.
      List<Member> voters = state.members(group).stream().filter(Member::getVoter).toList();
      long reachable =
          voters.stream().filter(voter -> reports.hasResponded(voter.getNode())).count();
      if (reachable <= voters.size() / 2 && reports.leaderOf(group).isEmpty()) {
        throw RefusedChange.conflict(
            "Slots of %s would move, but only %s of its %s voters answer."
                .formatted(spec.getName(), reachable, voters.size()));
      }
    }
  }

  /**
   * Checks that each node has disk space for the incoming slots. Space freed by outgoing slots is
   * not counted, because it becomes available only after the migration.
   */
  private void checkDisks(ClusterState after, PendingSlots transfers) {
    SortedMap<Integer, Long> needed = new TreeMap<>();
    transfers
        .incomingBytes()
        .forEach((group, bytes) ->
            after.members(group).forEach(m -> needed.merge(m.getNode(), bytes, Long::sum)));
    needed.forEach((node, bytes) -> {
      NodeStatus status = reports.nodes().get(node);
      if (status != null && !NodeSelector.hasDiskSpace(status, bytes)) {
        throw RefusedChange.conflict(
            "%s has too little disk space: %s MiB are free, and it needs %s MiB."
                .formatted(
                    Names.ofNode(state, node),
                    status.getDiskUsableBytes() >> 20,
                    Math.ceilDiv(bytes + NodeSelector.DISK_MARGIN_BYTES, 1 << 20)));
      }
    });
  }

  /**
   * Chooses the least loaded nodes for a new group. The group gets as many voters as the smallest
   * fault-tolerant {@code kv} group. If there is no such group, it gets three, or with too few
   * nodes as many as the smallest group.
   */
  private List<NodeSpec> leastLoaded() {
    List<Integer> sizes =
        state.groupSpecs().values().stream()
            .filter(GroupChanges::isOnRing)
            .map(this::voterCount)
            .sorted()
            .toList();
    Optional<Integer> faultTolerantSize =
        sizes.stream().filter(size -> size >= MIN_FAULT_TOLERANT_VOTERS).findFirst();
    int desiredCount = faultTolerantSize.orElse(MIN_FAULT_TOLERANT_VOTERS);
    NodeSelector selector = new NodeSelector(state, reports);
    SequencedMap<Integer, NodeSpec> chosen = new LinkedHashMap<>();
    for (int i = 0; i < desiredCount; i++) {
      selector.selectNext(chosen.keySet(), 0).ifPresent(node -> chosen.put(node.getId(), node));
    }
    int count =
        chosen.size() == desiredCount || faultTolerantSize.isPresent() || sizes.isEmpty()
            ? desiredCount
            : sizes.getFirst();
    if (chosen.size() < count) {
      throw RefusedChange.conflict(
          ("A group needs %s nodes, but only %s answer, have disk space and are not"
                  + " being removed. See: flotilla nodes")
              .formatted(count, chosen.size()));
    }
    return chosen.values().stream()
        .limit(count)
        .sorted(Comparator.comparingInt(NodeSpec::getId))
        .toList();
  }

  private int voterCount(GroupSpec spec) {
    return Math.max(1, (int) state.members(spec.getId()).stream().filter(Member::getVoter).count());
  }

  private List<NodeSpec> resolveNodes(List<String> names) {
    SortedMap<Integer, NodeSpec> nodes = new TreeMap<>();
    for (String name : names) {
      Names.check(name);
      NodeSpec node =
          state
              .nodeNamed(name)
              .orElseThrow(() ->
                  RefusedChange.notFound(
                      "There is no node %s. See: flotilla nodes".formatted(name)));
      if (nodes.put(node.getId(), node) != null) {
        throw RefusedChange.invalid(name + " is named twice.");
      }
      if (node.getState() != NodeState.NODE_STATE_ACTIVE) {
        throw RefusedChange.conflict(name + " is being removed.");
      }
      if (!isUp(node)) {
        throw RefusedChange.conflict(
            name + " does not answer, and a group is founded by all its nodes together.");
      }
      if (!hasDiskSpace(node)) {
        throw RefusedChange.conflict(name + " has too little disk space.");
      }
    }
    return List.copyOf(nodes.values());
  }

  /** Returns whether the node responds and still has the incarnation that it registered. */
  private boolean isUp(NodeSpec node) {
    return reports
        .of(node.getId())
        .filter(status -> status.getIncarnation() == node.getIncarnation())
        .isPresent();
  }

  private boolean hasDiskSpace(NodeSpec node) {
    return reports
        .of(node.getId())
        .filter(status -> NodeSelector.hasDiskSpace(status, 0))
        .isPresent();
  }

  /** As in the cluster file, the id is the number that ends the name, unless it was ever used. */
  private int freeId(String name, GroupKind kind) {
    // Clients default to the keyspace with the lowest id, so a new keyspace must get a higher one.
    int lowest = kind == GroupKind.GROUP_KIND_MVCC ? defaultKeyspace() + 1 : 1;
    Matcher number = TRAILING_NUMBER.matcher(name);
    IntStream preferred =
        number.find() ? IntStream.of(Integer.parseInt(number.group())) : IntStream.empty();
    // Fallback ids start high, so that they do not collide with the numbers in future group names.
    return IntStream.concat(
            preferred, IntStream.range(0, MAX_ID).map(i -> (2_000 + i) % MAX_ID + 1))
        .filter(id -> id >= lowest && id <= MAX_ID && !isUsed(id))
        .findFirst()
        .orElseThrow(() -> RefusedChange.conflict("All " + MAX_ID + " ids of groups are used."));
  }

  /** Returns the id of the default keyspace, or 0 if there is none. */
  private int defaultKeyspace() {
    return state.groupSpecs().values().stream()
        .filter(spec -> spec.getKind() == GroupKind.GROUP_KIND_MVCC && !isMeta(spec))
        .filter(spec -> spec.getState() != GroupState.GROUP_STATE_REMOVED)
        .mapToInt(GroupSpec::getId)
        .min()
        .orElse(0);
  }

  /**
   * Returns whether the id is taken. The nodes' replicas are checked too, because nodes may have
   * bootstrapped a group that was added only to their configuration file. A new group with the same
   * id would reuse those replicas, which believe that they own slots that belong to other groups.
   */
  private boolean isUsed(int id) {
    return state.groupSpecs().containsKey(id)
        || reports.nodes().values().stream()
            .flatMap(node -> node.getReplicasList().stream())
            .anyMatch(replica -> replica.getGroup() == id && replica.getVotersCount() > 0);
  }

  private static void checkWeight(GroupKind kind, int weight) {
    if (kind != GroupKind.GROUP_KIND_KV) {
      throw RefusedChange.invalid("Only a group of the kind kv has a weight.");
    }
    if (weight < 1 || weight > RingGroup.MAX_WEIGHT) {
      throw RefusedChange.invalid("A weight is from 1 to " + RingGroup.MAX_WEIGHT + ".");
    }
  }

  private static boolean isOnRing(GroupSpec spec) {
    return spec.getKind() == GroupKind.GROUP_KIND_KV
        && spec.getState() == GroupState.GROUP_STATE_ACTIVE;
  }

  private static boolean isMeta(GroupSpec spec) {
    return spec.getKind() == GroupKind.GROUP_KIND_MVCC && spec.getName().equals(GroupView.META);
  }
}
