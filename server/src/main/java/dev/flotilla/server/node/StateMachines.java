package dev.flotilla.server.node;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.SlotSampler;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.mvcc.v1.Settings;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Tuning;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Opens the state machines of a node's groups, on RocksDB, in the node's folder. */
final class StateMachines {
  /**
   * {@code meta} compacts its history automatically, because its readers need only recent
   * revisions. The operation limit is high, because one transaction writes all groups.
   */
  private static final MvccSettings META =
      MvccSettings.of(
          Settings.newBuilder().setKeepRevisions(10_000).setMaxOperations(10_000).build());

  private final int node;
  private final MvccSettings namespaces;
  private final NodeResources shared;
  private final NioDisk disk;
  private final IntSupplier level;

  /** The current state machine of each group. Opening one again replaces it. */
  private final Map<Integer, StateMachine> open = new ConcurrentHashMap<>();

  StateMachines(int node, Tuning tuning, NodeResources shared, NioDisk disk, IntSupplier level) {
    this.level = level;
    this.namespaces =
        MvccSettings.of(
            Settings.newBuilder()
                .setKeepRevisions(Objects.requireNonNullElse(tuning.limits().historyRevisions(), 0))
                .build());
    this.node = node;
    this.shared = shared;
    this.disk = disk;
  }

  /**
   * @param slots with the settings, what a group of the kind {@code kv} starts with if it has no
   *     history yet. A group that is added later has no slots in it
   */
  ReplicaSpec.StateMachineFactory of(
      ClusterConfig.Group group, SlotTable slots, KvSettings settings) {
    return directory -> {
      StateMachine machine =
          switch (group.kind()) {
            case KV ->
                new KvStateMachine(
                    engine(group, directory, KvStateMachine.SCANNED_PREFIX),
                    new KvOptions(
                        slots.epochOf(group.id()), slots.ranges(group.id()), settings, level),
                    shared.caches().take(node, group),
                    shared.largeValues());
            case MVCC ->
                new MvccStateMachine(
                    engine(group, directory, MvccStateMachine.SCANNED_PREFIX),
                    group.isMeta() ? META : namespaces);
          };
      open.put(group.id(), machine);
      return machine;
    };
  }

  private KvEngine engine(ClusterConfig.Group group, String directory, int scannedPrefix) {
    return new WriteBackEngine(
        new RocksDbEngine(disk.root(), directory, shared.engines(), compactionTurn(group)),
        shared.flushes(),
        writeBackBytes(group),
        scannedPrefix);
  }

  /** A change history rounds its share down to a power of two, and the cache gets the remainder. */
  private int writeBackBytes(ClusterConfig.Group group) {
    int share = shared.caches().take(node, group);
    return group.kind() == GroupKind.KV ? 2 * share - Integer.highestOneBit(share) : share;
  }

  /** The first voters have a turn each. A later member takes one that three voters leave free. */
  private int compactionTurn(ClusterConfig.Group group) {
    int place = group.nodes().indexOf(node);
    return place >= 0 ? place : 3 + node % 2;
  }

  /** A group's state machine, for its statistics; null before it is opened. */
  @Nullable StateMachine current(int group) {
    return open.get(group);
  }

  /** The busiest slot of each group with slots since the previous call, by the group's id. */
  SortedMap<Integer, SlotSampler.Busiest> takeBusiestSlots() {
    SortedMap<Integer, SlotSampler.Busiest> busiest = new TreeMap<>();
    open.forEach((group, machine) -> {
      if (machine instanceof KvStateMachine kv) {
        busiest.put(group, kv.takeBusiestSlot());
      }
    });
    return busiest;
  }

  /** The groups whose replicas have locks or decisions of transactions. */
  Set<Integer> unfinishedGroups() {
    Set<Integer> groups = new TreeSet<>();
    open.forEach((group, machine) -> {
      if (!machine.unfinished().isEmpty()) {
        groups.add(group);
      }
    });
    return groups;
  }

  /** The group's replica is deleted. */
  void forget(int group) {
    open.remove(group);
    shared.caches().release(node, group);
  }
}
