package dev.flotilla.control.state;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.ring.SlotTable;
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
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.ValueLimits;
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

/** The cluster as {@code meta} records it at one revision. Immutable. */
public final class ClusterState {
  private final MetaCopy copy;
  private final ClusterLayout table;
  private final SlotTable slots;
  private final ClusterLevel level;
  private final SortedMap<Integer, GroupLayout> groups;
  private final SortedMap<Integer, GroupSpec> specs;
  private final SortedMap<Integer, NodeSpec> nodes;
  private final SortedMap<Integer, Move> moves;
  private final SortedMap<Integer, HealthMark> health;

  /** Computed on demand: most readers never need the ring. */
  private volatile @Nullable SlotTable wanted;

  private ClusterState(MetaCopy copy) {
    this.copy = copy;
    table = record(StateKeys.SLOTS, ClusterLayout.parser()).orElseThrow();
    slots = SlotTable.of(table);
    level =
        record(StateKeys.LEVEL, ClusterLevel.parser())
            .orElse(ClusterLevel.newBuilder().setLevel(Levels.V0_1).build());
    groups = records(StateKeys.GROUPS, GroupLayout.parser());
    specs = records(StateKeys.SPECS, GroupSpec.parser());
    nodes = records(StateKeys.NODES, NodeSpec.parser());
    moves = records(StateKeys.MOVES, Move.parser());
    health = records(StateKeys.HEALTH, HealthMark.parser());
  }

  /**
   * @param copy of the keys with {@link StateKeys#PREFIX}
   * @return empty before the first layout is written
   */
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

  public MetaCopy copy() {
    return copy;
  }

  public long revision() {
    return copy.revision();
  }

  /** The revision at which a key was last written; 0 = it does not exist. */
  public long revisionOf(String key) {
    MetaCopy.Entry entry = copy.entries().get(key);
    return entry == null ? 0 : entry.revision();
  }

  public int level() {
    return level.getLevel();
  }

  /** Drawn by the restore that made the cluster; 0 = it was never restored. */
  public long generation() {
    return generationOf(copy);
  }

  public static long generationOf(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(StateKeys.GENERATION);
    return entry == null ? 0 : Long.parseUnsignedLong(entry.value().toStringUtf8(), 16);
  }

  public boolean movesAllowed() {
    return level.getMovesAllowed();
  }

  /** The stored table with the groups' epochs, without the groups. */
  public ClusterLayout table() {
    return table;
  }

  /** Which group owns each slot. */
  public SlotTable slots() {
    return slots;
  }

  /** The limits of all groups of the kind {@code kv}. */
  public Settings settings() {
    return record(StateKeys.SETTINGS, Settings.parser()).orElse(Settings.getDefaultInstance());
  }

  /** The limit of a value that every group has. */
  public int valueLimit() {
    return valueLimitOf(copy).orElse(ValueLimits.EARLIER_BYTES);
  }

  /** The same without reading all of a copy. Empty at level 2, which records none. */
  public static OptionalInt valueLimitOf(MetaCopy copy) {
    MetaCopy.Entry entry = copy.entries().get(StateKeys.SETTINGS);
    int bytes =
        entry == null ? 0 : parse(StateKeys.SETTINGS, entry, Settings.parser()).getMaxValueBytes();
    return bytes == 0 ? OptionalInt.empty() : OptionalInt.of(bytes);
  }

  /** What an operator has ordered, until all groups have it. */
  public Optional<RaiseValueLimit> raise() {
    return record(StateKeys.RAISE, RaiseValueLimit.parser());
  }

  /** The {@link #valueLimit} once that order is carried out. */
  public int wantedValueLimit() {
    return raise().map(RaiseValueLimit::getMaxValueBytes).orElse(valueLimit());
  }

  /** The planner's settings. Empty below level 4. */
  public Placement placement() {
    return record(StateKeys.PLACEMENT, Placement.parser()).orElse(Placement.getDefaultInstance());
  }

  /** Ascending by prefix. */
  public List<Quota> quotas() {
    return record(StateKeys.QUOTAS, QuotaList.parser())
        .map(QuotaList::getQuotasList)
        .orElse(List.of());
  }

  public Optional<Resharding> resharding() {
    return record(StateKeys.RESHARDING, Resharding.parser());
  }

  /** The last restart that was started and not ended, even if it has expired. */
  public Optional<Restart> restart() {
    return record(StateKeys.RESTART, Restart.parser()).filter(restart -> restart.getNode() != 0);
  }

  /**
   * The restart that is under way. Its node needs no repair, and must get no leader or replica.
   *
   * @param nowMillis on the wall clock
   */
  public Optional<Restart> restart(long nowMillis) {
    return restart().filter(restart -> nowMillis < restart.getExpiresAtMillis());
  }

  /** The groups that exist, with their members, by id. */
  public SortedMap<Integer, GroupLayout> groups() {
    return groups;
  }

  /** The wanted state of each group that ever existed, by id. Empty at level 2. */
  public SortedMap<Integer, GroupSpec> specs() {
    return specs;
  }

  /** Each node that ever belonged to the cluster, by id. Empty at level 2. */
  public SortedMap<Integer, NodeSpec> nodes() {
    return nodes;
  }

  /** By the id of the source. */
  public SortedMap<Integer, Move> moves() {
    return moves;
  }

  /** The nodes that are suspect, dead or degraded, by id. Empty below level 4. */
  public SortedMap<Integer, HealthMark> health() {
    return health;
  }

  /** The group of that name, unless it is removed. */
  public Optional<GroupSpec> groupNamed(String name) {
    return specs.values().stream()
        .filter(spec -> spec.getState() != GroupState.GROUP_STATE_REMOVED)
        .filter(spec -> spec.getName().equals(name))
        .findFirst();
  }

  /** The node of that name, unless it is removed. */
  public Optional<NodeSpec> nodeNamed(String name) {
    return nodes.values().stream()
        .filter(node -> node.getState() != NodeState.NODE_STATE_REMOVED)
        .filter(node -> node.getName().equals(name))
        .findFirst();
  }

  /** The members of a group as its leader last recorded them; empty when it does not exist. */
  public List<Member> members(int group) {
    GroupLayout layout = groups.get(group);
    return layout == null ? List.of() : layout.getMembers().getMembersList();
  }

  /** The nodes that have a replica of the group, or are about to get one. */
  public SortedSet<Integer> hostsOf(int group) {
    SortedSet<Integer> hosts = new TreeSet<>();
    members(group).forEach(member -> hosts.add(member.getNode()));
    GroupSpec spec = specs.get(group);
    if (spec != null && spec.hasReplicaMove()) {
      hosts.add(spec.getReplicaMove().getTo());
    }
    return hosts;
  }

  /** The gRPC addresses of all nodes that are registered or are members of a group, by id. */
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
   * Where the ring of the active groups places each slot. Moves bring {@link #slots} there. Without
   * an active group, as at level 2, all slots stay where they are.
   */
  public SlotTable wantedSlots() {
    SlotTable known = wanted;
    if (known == null) {
      known = ring(spec -> spec.getState() == GroupState.GROUP_STATE_ACTIVE);
      wanted = known;
    }
    return known;
  }

  /** The {@link #wantedSlots} once the groups that are being founded are active. */
  public SlotTable finalSlots() {
    Predicate<GroupSpec> founding = spec -> spec.getState() == GroupState.GROUP_STATE_FOUNDING;
    return specs.values().stream().noneMatch(founding)
        ? wantedSlots()
        : ring(founding.or(spec -> spec.getState() == GroupState.GROUP_STATE_ACTIVE));
  }

  private SlotTable ring(Predicate<GroupSpec> onRing) {
    List<RingGroup> ring = ringGroups(onRing);
    return ring.isEmpty() ? slots : Ring.table(ring, slots.epoch());
  }

  /** All that {@link #wantedSlots} depends on. */
  public List<RingGroup> ringGroups() {
    return ringGroups(spec -> spec.getState() == GroupState.GROUP_STATE_ACTIVE);
  }

  private List<RingGroup> ringGroups(Predicate<GroupSpec> onRing) {
    return specs.values().stream()
        .filter(spec -> spec.getKind() == GroupKind.GROUP_KIND_KV && spec.getWeight() > 0)
        .filter(onRing)
        .map(spec ->
            new RingGroup(
                spec.getId(), spec.getName(), spec.getWeight(), spec.getShare().getPoints()))
        .toList();
  }
}
