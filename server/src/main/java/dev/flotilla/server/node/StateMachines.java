package dev.flotilla.server.node;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.kv.KvMemory;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.SlotSampler;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.mvcc.v1.Settings;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeMemory.Account;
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
import org.jspecify.annotations.Nullable;

/** Opens and tracks the RocksDB-backed state machines of a node's groups. */
final class StateMachines {
  /**
   * The metadata group's history is compacted automatically, because readers need only recent
   * revisions. Its operation limit is high, because one transaction writes all groups' records.
   */
  private static final MvccSettings META_SETTINGS =
      MvccSettings.of(
          Settings.newBuilder().setKeepRevisions(10_000).setMaxOperations(10_000).build());

  private final int node;
  private final MvccSettings keyspaceSettings;

  private final NodeResources shared;

  private final NioDisk disk;

  /** The current state machine of each group. Reopening a group replaces its entry. */
  private final Map<Integer, StateMachine> open = new ConcurrentHashMap<>();

  StateMachines(int node, Tuning tuning, NodeResources shared, NioDisk disk) {
    this.keyspaceSettings =
        MvccSettings.of(
            Settings.newBuilder()
                .setKeepRevisions(Objects.requireNonNullElse(tuning.limits().historyRevisions(), 0))
                .build());
    this.node = node;
    this.shared = shared;
    this.disk = disk;
  }

  /**
   * Returns the factory for a group's state machine. The slots and settings initialize a {@code KV}
   * group that has no state yet. A group added to a running cluster starts without slots.
   */
  ReplicaSpec.StateMachineFactory factoryFor(
      ClusterConfig.Group group, SlotTable slots, KvSettings settings) {
    return directory -> {
      StateMachine machine =
          switch (group.kind()) {
            case KV ->
                new KvStateMachine(
                    engine(group, directory, KvStateMachine.SCANNED_PREFIX),
                    new KvOptions(
                        slots.epochOf(group.id()),
                        slots.ranges(group.id()),
                        settings,
                        SweepMode.PACED),
                    KvMemory.of(shared.caches().allocate(node, group)),
                    new KvMemory.Shared(
                        shared.largeValues(),
                        shared.locks(),
                        bytes -> shared.memory().tryReserve(Account.RESERVATIONS, bytes),
                        bytes -> shared.memory().release(Account.RESERVATIONS, bytes)));
            case MVCC ->
                new MvccStateMachine(
                    engine(group, directory, MvccStateMachine.SCANNED_PREFIX),
                    group.isMeta() ? META_SETTINGS : keyspaceSettings,
                    /* proposesPacing= */ true);
          };
      open.put(group.id(), machine);
      return machine;
    };
  }

  /**
   * Opens RocksDB behind a write-back cache. A stored key begins with a two-byte number, which is
   * at least {@code scannedPrefix} for the records that need fast range scans, such as index
   * entries.
   */
  private KvEngine engine(ClusterConfig.Group group, String directory, int scannedPrefix) {
    return new WriteBackEngine(
        new RocksDbEngine(disk.root(), directory, shared.engines(), staggerIndex(group)),
        shared.flushes(),
        shared.reads(),
        shared.caches().writeBackShare(node, group),
        scannedPrefix);
  }

  /**
   * Returns an index from 0 to 4. Replicas with different indexes run their RocksDB compactions at
   * different times. An initial voter uses its position in the group's node list, usually 0 to 2. A
   * member that was added later is not in that list, and uses 3 or 4 to differ from them.
   */
  private int staggerIndex(ClusterConfig.Group group) {
    int position = group.nodes().indexOf(node);
    return position >= 0 ? position : 3 + node % 2;
  }

  /** Returns a group's state machine for reading statistics, or null if it is not open. */
  @Nullable StateMachine current(int group) {
    return open.get(group);
  }

  /** Returns each {@code KV} group's busiest slot since the previous call, by group id. */
  SortedMap<Integer, SlotSampler.BusiestSlot> takeBusiestSlots() {
    SortedMap<Integer, SlotSampler.BusiestSlot> busiest = new TreeMap<>();
    open.forEach((group, machine) -> {
      if (machine instanceof KvStateMachine kv) {
        busiest.put(group, kv.takeBusiestSlot());
      }
    });
    return busiest;
  }

  /** Returns the groups whose replicas hold locks or decisions of unfinished transactions. */
  Set<Integer> groupsWithUnfinishedTransactions() {
    Set<Integer> groups = new TreeSet<>();
    open.forEach((group, machine) -> {
      if (!machine.unfinished().isEmpty()) {
        groups.add(group);
      }
    });
    return groups;
  }

  /** Releases the resources of a group whose replica was deleted. */
  void remove(int group) {
    open.remove(group);
    shared.caches().release(node, group);
  }
}
