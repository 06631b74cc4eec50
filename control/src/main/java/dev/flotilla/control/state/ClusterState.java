package dev.flotilla.control.state;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.control.v1.Placement;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.control.v1.Restart;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.RaiseValueLimit;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the cluster's metadata, parsed from a {@link MetaCopy}. Old data may
 * lack records, until its level is raised to {@link Levels#MINIMUM}.
 */
public final class ClusterState {
  private final MetaCopy copy;
  private final ClusterLayout slotTableRecord;
  private final SlotTable slots;
  private final ClusterLevel level;
  private final SortedMap<Integer, GroupLayout> groups;
  private final SortedMap<Integer, GroupSpec> groupSpecs;
  private final SortedMap<Integer, NodeSpec> nodes;
  private final SortedMap<Integer, Move> slotMoves;
  private final SortedMap<Integer, HealthMark> healthMarks;

  /** The result of {@link #desiredSlots}, computed lazily because most readers never need it. */
  private volatile @Nullable SlotTable cachedDesiredSlots;

  private ClusterState(MetaCopy copy) {
    this.copy = copy;
    slotTableRecord = record(StateKeys.SLOTS, ClusterLayout.parser()).orElseThrow();
    slots = SlotTable.of(slotTableRecord);
    level =
        record(StateKeys.FEATURE_LEVEL, ClusterLevel.parser())
            .orElse(ClusterLevel.newBuilder().setLevel(Levels.FIRST).build());
    groups = records(StateKeys.GROUPS, GroupLayout.parser());
    groupSpecs = records(StateKeys.GROUP_SPECS, GroupSpec.parser());
    nodes = records(StateKeys.NODES, NodeSpec.parser());
    slotMoves = records(StateKeys.SLOT_MOVES, Move.parser());
    healthMarks = records(StateKeys.HEALTH, HealthMark.parser());
  }

  /** Parses the keys under {@link StateKeys#PREFIX}, or returns empty before the bootstrap. */
  public static Optional<ClusterState> of(MetaCopy copy) {
    return copy.entries().containsKey(StateKeys.SLOTS)
        ? Optional.of(new ClusterState(copy))
        : Optional.empty();
  }

  private <M> Optional<M> record(String key, Parser<M> parser) {
    return Optional.ofNullable(copy.entries().get(key)).map(entry -> parse(key, entry, parser));
  }

  private <M> SortedMap<Integer, M> records(String prefix, Parser<M> parser) {
    SortedMap<Integer, M> byId = new TreeMap<>();
    copy.entries()
        .subMap(prefix, prefix + Character.MAX_VALUE)
        .forEach((key, entry) ->
            byId.put(Integer.valueOf(key.substring(prefix.length())), parse(key, entry, parser)));
    return Collections.unmodifiableSortedMap(byId);
  }

  private static <M> M parse(String key, MetaCopy.Entry entry, Parser<M> parser) {
    try {
      return parser.parseFrom(entry.value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(key + " cannot be read", e);
    }
  }

  public MetaCopy rawEntries() {
    return copy;
  }

  public long revision() {
    return copy.revision();
  }

  /** Returns the revision at which the key was last written, or 0 if it does not exist. */
  public long revisionOf(String key) {
    MetaCopy.Entry entry = copy.entries().get(key);
    return entry == null ? 0 : entry.revision();
  }

  public int featureLevel() {
    return level.getLevel();
  }

  /** Returns whether access control is on, so that nodes without TLS require the secret. */
  public boolean requiresSecret() {
    return copy.entries().containsKey(StateKeys.SECRET_REQUIRED);
  }

  /** Returns the random id that a restore assigned, or 0 if the cluster was never restored. */
  public long generation() {
    return generationOf(copy);
  }

  public static long generationOf(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(StateKeys.GENERATION);
    return entry == null ? 0 : Long.parseUnsignedLong(entry.value().toStringUtf8(), 16);
  }

  /** Returns the record that stores a feature level. */
  public static ClusterLevel levelRecord(int level) {
    return ClusterLevel.newBuilder().setLevel(level).setMovesAllowed(true).build();
  }

  /** Returns whether a driver of release 0.7 would run moves. That release sets the flag late. */
  public boolean slotMigrationEnabled() {
    return level.getMovesAllowed();
  }

  /** Returns the stored slot table, which has each group's epoch but not the list of groups. */
  public ClusterLayout slotTableRecord() {
    return slotTableRecord;
  }

  /** Returns the current owner of each slot. */
  public SlotTable slots() {
    return slots;
  }

  /** Returns the limits that apply to all {@code kv} groups. */
  public Settings settings() {
    return record(StateKeys.SETTINGS, Settings.parser()).orElse(Settings.getDefaultInstance());
  }

  /** Returns the maximum value size in effect, by default that of the releases before 0.5. */
  public int valueLimit() {
    return valueLimitOf(copy).orElse(ValueLimits.LEGACY_MAX_BYTES);
  }

  /** Returns the limit without parsing the whole state, or empty at level 2, which has none. */
  public static OptionalInt valueLimitOf(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(StateKeys.SETTINGS);
    int bytes =
        entry == null ? 0 : parse(StateKeys.SETTINGS, entry, Settings.parser()).getMaxValueBytes();
    return bytes == 0 ? OptionalInt.empty() : OptionalInt.of(bytes);
  }

  /** Returns a request to raise the maximum value size, until all groups have applied it. */
  public Optional<RaiseValueLimit> pendingValueLimit() {
    return record(StateKeys.PENDING_VALUE_LIMIT, RaiseValueLimit.parser());
  }

  /** Returns the {@link #valueLimit} that will apply once any pending increase is complete. */
  public int desiredValueLimit() {
    return pendingValueLimit().map(RaiseValueLimit::getMaxValueBytes).orElse(valueLimit());
  }

  /** Returns the planner's settings. */
  public Placement placement() {
    return record(StateKeys.PLACEMENT, Placement.parser()).orElse(Placement.getDefaultInstance());
  }

  /** Returns the storage quotas, sorted by key prefix. */
  public List<Quota> quotas() {
    return record(StateKeys.QUOTAS, QuotaList.parser())
        .map(QuotaList::getQuotasList)
        .orElse(List.of());
  }

  /** Returns the start time and statistics of the last change that required slots to migrate. */
  public Optional<Resharding> resharding() {
    return record(StateKeys.RESHARDING, Resharding.parser());
  }

  /** Returns the node restart that was started and not ended, even if its permit has expired. */
  public Optional<Restart> restart() {
    return record(StateKeys.RESTART_PERMIT, Restart.parser())
        .filter(restart -> restart.getNode() != 0);
  }

  /**
   * Returns the node restart in progress at a wall-clock time. That node's replicas must not be
   * replaced, and it must receive no leadership or replica.
   */
  public Optional<Restart> restart(long nowMillis) {
    return restart().filter(restart -> nowMillis < restart.getExpiresAtMillis());
  }

  /** Returns the existing groups with their current members, by id. */
  public SortedMap<Integer, GroupLayout> groups() {
    return groups;
  }

  /** Returns the desired state of every group that ever existed, by id. */
  public SortedMap<Integer, GroupSpec> groupSpecs() {
    return groupSpecs;
  }

  /** Returns every node that ever belonged to the cluster, by id. */
  public SortedMap<Integer, NodeSpec> nodes() {
    return nodes;
  }

  /** Returns the moves (slot migrations) in progress, by source group id. */
  public SortedMap<Integer, Move> slotMoves() {
    return slotMoves;
  }

  /** Returns the records of suspect, dead or degraded nodes, by id. */
  public SortedMap<Integer, HealthMark> healthMarks() {
    return healthMarks;
  }

  /** Returns the group with the given name, unless it has been removed. */
  public Optional<GroupSpec> groupNamed(String name) {
    return groupSpecs.values().stream()
        .filter(spec -> spec.getState() != GroupState.GROUP_STATE_REMOVED)
        .filter(spec -> spec.getName().equals(name))
        .findFirst();
  }

  /** Returns the node with the given name, unless it has been removed. */
  public Optional<NodeSpec> nodeNamed(String name) {
    return nodes.values().stream()
        .filter(node -> node.getState() != NodeState.NODE_STATE_REMOVED)
        .filter(node -> node.getName().equals(name))
        .findFirst();
  }

  /** Returns a group's members as last published by its leader, or none if it does not exist. */
  public List<Member> members(int group) {
    GroupLayout layout = groups.get(group);
    return layout == null ? List.of() : layout.getMembers().getMembersList();
  }

  /** Returns the nodes that have a replica of the group or are about to receive one. */
  public SortedSet<Integer> hostsOf(int group) {
    SortedSet<Integer> hosts = new TreeSet<>();
    members(group).forEach(member -> hosts.add(member.getNode()));
    GroupSpec spec = groupSpecs.get(group);
    if (spec != null && spec.hasReplicaMove()) {
      hosts.add(spec.getReplicaMove().getTo());
    }
    return hosts;
  }

  /** Returns the gRPC addresses of all nodes that are registered or group members, by id. */
  public SortedMap<Integer, String> addresses() {
    SortedMap<Integer, String> addresses =
        nodes.values().stream()
            .filter(node -> node.getState() != NodeState.NODE_STATE_REMOVED)
            .collect(
                Collectors.toMap(NodeSpec::getId, NodeSpec::getAddress, (a, _) -> a, TreeMap::new));
    for (int group : groups.keySet()) {
      members(group)
          .forEach(member -> addresses.putIfAbsent(member.getNode(), member.getAddress()));
    }
    return addresses;
  }

  /**
   * Returns the slot assignment of the active groups' ring, towards which migrations move {@link
   * #slots}. Without an active group, this is the current assignment.
   */
  public SlotTable desiredSlots() {
    SlotTable cached = cachedDesiredSlots;
    if (cached == null) {
      cached = ring(spec -> spec.getState() == GroupState.GROUP_STATE_ACTIVE);
      cachedDesiredSlots = cached;
    }
    return cached;
  }

  /** Returns what {@link #desiredSlots} will be once the bootstrapping groups are active. */
  public SlotTable eventualSlots() {
    Predicate<GroupSpec> bootstrapping = spec -> spec.getState() == GroupState.GROUP_STATE_FOUNDING;
    return groupSpecs.values().stream().noneMatch(bootstrapping)
        ? desiredSlots()
        : ring(bootstrapping.or(spec -> spec.getState() == GroupState.GROUP_STATE_ACTIVE));
  }

  private SlotTable ring(Predicate<GroupSpec> onRing) {
    List<RingGroup> ring = ringGroups(onRing);
    return ring.isEmpty() ? slots : Ring.table(ring, slots.epoch());
  }

  /**
   * Returns the groups on the ring, which fully determine {@link #desiredSlots}. A group's share,
   * which the planner may set, overrides the number of points that its weight would give it.
   */
  public List<RingGroup> ringGroups() {
    return ringGroups(spec -> spec.getState() == GroupState.GROUP_STATE_ACTIVE);
  }

  private List<RingGroup> ringGroups(Predicate<GroupSpec> onRing) {
    return groupSpecs.values().stream()
        .filter(spec -> spec.getKind() == GroupKind.GROUP_KIND_KV && spec.getWeight() > 0)
        .filter(onRing)
        .map(spec ->
            new RingGroup(
                spec.getId(), spec.getName(), spec.getWeight(), spec.getShare().getPoints()))
        .toList();
  }
}
