package dev.flotilla.backup.restore;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.CutDecisions;
import dev.flotilla.kv.KvBulkLoad;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvRestore;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.engine.ExternalSorter;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/**
 * Builds the initial states of a new cluster from the {@linkplain Replay replayed} groups of a
 * backup. Slots are redistributed to their owners in the new cluster. Etcd keyspaces are restored
 * whole and matched by name; a keyspace that the backup lacks starts empty, and the metadata group
 * is rebuilt. Committed transactions are completed, and all others are dropped.
 */
public final class Rebuild {
  private static final long MICROS_PER_MILLI = 1_000;
  private static final int SORT_BYTES = 16 << 20;

  /** Adds all keys of a new cluster to a bulk load. */
  public interface Loader {
    void addTo(KvBulkLoad load) throws IOException;
  }

  /** Creates a storage engine that contains the keys of a new sharded group. */
  private interface GroupFiller {
    KvEngine fill(GroupLayout group, KvRestore restore) throws IOException;
  }

  /**
   * The options of a restore.
   *
   * @param stateMillis the time of the replayed state
   * @param minStartIndex a lower bound for the {@link CounterFloor}
   * @param shiftTtl whether keys keep their remaining TTL instead of their absolute expiry time
   * @param generation the random, nonzero id of the generation that this restore starts
   */
  public record Options(
      long nowMicros, long stateMillis, long minStartIndex, boolean shiftTtl, long generation) {}

  private final List<Replay> oldGroups;
  private final ClusterState initialState;
  private final Options options;

  private final Workspace workspace;

  private final ProgressMeter progress;

  private final SlotSources slots;

  private final CutDecisions decisions;

  /** Where the new logs begin: above all old log indexes and revisions, so that none is reused. */
  private final AppliedPosition origin;

  private final KvSettings settings;
  private final List<RestoredCluster.Group> built = new ArrayList<>();
  private final List<KvEngine> opened = new ArrayList<>();
  private long expiredKeys;

  private Rebuild(
      List<Replay> oldGroups,
      ClusterState initialState,
      Options options,
      Workspace workspace,
      ProgressMeter progress) {
    this.oldGroups = oldGroups;
    this.initialState = initialState;
    this.options = options;
    this.workspace = workspace;
    this.progress = progress;
    slots = new SlotSources(oldGroups);
    // Read the decisions first, because reusing an old group's engine deletes them.
    decisions = CutDecisions.of(slots::of);
    origin = origin();
    settings = settings();
  }

  /**
   * Builds a cluster from replayed groups, which are consumed: their engines may be reused for the
   * new groups.
   */
  public static RestoredCluster of(
      List<Replay> oldGroups,
      ClusterState initialState,
      Options options,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException {
    requireKeyspaces(
        oldGroups.stream().filter(g -> !g.isKv()).map(Replay::name).toList(), initialState);
    Rebuild rebuild = new Rebuild(oldGroups, initialState, options, workspace, progress);
    rebuild.slots.requireAllSlots(oldGroups);
    rebuild.requireFeatureLevel();
    long bytes = rebuild.slots.groups().values().stream().mapToLong(KvCopy::keyBytes).sum();
    return rebuild.build(bytes, rebuild::copySlots);
  }

  /**
   * Builds a cluster from keys that have no groups yet, such as those of RDB files.
   *
   * @param duplicates receives each key that was replaced by a later key with the same name
   */
  public static RestoredCluster ofKeys(
      Loader keys,
      Consumer<ByteString> duplicates,
      ClusterState initialState,
      Options options,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException {
    Rebuild rebuild = new Rebuild(List.of(), initialState, options, workspace, progress);
    String directory = workspace.createEmptyDirectory("sorted");
    try (KvBulkLoad load =
        new KvBulkLoad(
            name -> new ExternalSorter(workspace.disk(), directory + "/" + name, SORT_BYTES),
            initialState.slots()::groupOf,
            rebuild.origin.index())) {
      keys.addTo(load);
      return rebuild.build(
          load.bytes(),
          (group, restore) -> {
            KvEngine engine = rebuild.newEngine(group);
            load.build(group.getId(), restore, engine, duplicates, progress::advance);
            return engine;
          });
    }
  }

  /** Rejects a cluster file that lacks a group for one of the backup's keyspaces. */
  public static void requireKeyspaces(Collection<String> names, ClusterState initialState)
      throws RestoreRefusedException {
    for (String name : names) {
      if (initialState.groups().values().stream()
          .noneMatch(g -> !isKv(g) && g.getName().equals(name))) {
        throw new RestoreRefusedException(
            "the backup has the keyspace %s, and the cluster file has none of that name"
                .formatted(name),
            "Add the group %s with kind: mvcc to the file of every node.".formatted(name));
      }
    }
  }

  static boolean isKv(GroupLayout group) {
    return group.getKind() != GroupKind.GROUP_KIND_MVCC;
  }

  private AppliedPosition origin() {
    long highest = slots.highestCounter();
    long highestTerm = 0;
    for (Replay replay : oldGroups) {
      highestTerm = Math.max(highestTerm, replay.position().term());
      if (!replay.isKv()) {
        highest = Math.max(highest, MvccRestore.highestCounter(replay.engine()));
      }
    }
    long floor =
        CounterFloor.of(highest, options.stateMillis() * MICROS_PER_MILLI, options.nowMicros());
    return CounterFloor.origin(Math.max(floor, options.minStartIndex()), highestTerm);
  }

  /**
   * Returns the new settings with size limits at least as high as the old ones, because lower
   * limits would make stored keys inaccessible. The retry session settings are not merged.
   */
  private KvSettings settings() {
    KvSettings merged = KvSettings.of(initialState.settings());
    for (KvCopy group : slots.groups().values()) {
      merged =
          new KvSettings(
              Math.max(merged.maxKeyBytes(), group.settings().maxKeyBytes()),
              Math.max(merged.maxValueBytes(), group.settings().maxValueBytes()),
              merged.sessionWindow(),
              merged.sessionTtlMillis(),
              merged.sessionRetiredMillis());
    }
    return merged;
  }

  private RestoredCluster build(long bytes, GroupFiller filler) throws IOException {
    try {
      return buildGroups(bytes, filler);
    } catch (IOException | RuntimeException e) {
      opened.forEach(KvEngine::close);
      throw e;
    }
  }

  private RestoredCluster buildGroups(long bytes, GroupFiller filler) throws IOException {
    AccessTable access =
        RestoredMeta.withKeyspaceIds(
            AccessTable.parseFrom(readOldMeta(StateKeys.ACCESS).orElse(ByteString.EMPTY)),
            newKeyspaceIds());
    progress.begin("building the groups", bytes);
    for (GroupLayout group : initialState.groups().values()) {
      if (isKv(group)) {
        buildKv(group, filler);
      } else if (!isMeta(group)) {
        buildKeyspace(group);
      }
    }
    GroupLayout meta =
        initialState.groups().values().stream().filter(Rebuild::isMeta).findFirst().orElseThrow();
    KvEngine engine = newEngine(meta);
    SortedMap<String, ByteString> keys =
        RestoredMeta.keys(initialState, origin, options.generation(), settings, access);
    // Of the backup record, the new cluster keeps only the ids of its ancestor generations.
    BackupRecords.serializedChildOf(readOldMeta(BackupRecords.KEY))
        .ifPresent(record -> keys.put(BackupRecords.KEY, record));
    readOldMeta(StateKeys.QUOTAS).ifPresent(quotas -> keys.put(StateKeys.QUOTAS, quotas));
    MvccRestore.rebase(engine, origin, keys);
    built.add(new RestoredCluster.Group(meta, engine, 0, 0));
    progress.end();
    return new RestoredCluster(origin, options.generation(), built, access, expiredKeys);
  }

  private static boolean isMeta(GroupLayout group) {
    return !isKv(group) && group.getName().equals(GroupView.META);
  }

  private Optional<Replay> keyspace(String name) {
    return oldGroups.stream()
        .filter(group -> !group.isKv() && group.name().equals(name))
        .findFirst();
  }

  /** Returns the id of each keyspace's group in the new cluster, by its id in the backup. */
  private Map<Integer, Integer> newKeyspaceIds() {
    Map<Integer, Integer> ids = new HashMap<>();
    for (GroupLayout group : initialState.groups().values()) {
      keyspace(group.getName()).ifPresent(old -> ids.put(old.group(), group.getId()));
    }
    return ids;
  }

  private Optional<ByteString> readOldMeta(String key) {
    return keyspace(GroupView.META).flatMap(meta -> MvccRestore.valueOf(meta.engine(), key));
  }

  /** Rejects a new cluster whose feature level is below the backup's. */
  private void requireFeatureLevel() throws IOException {
    int level =
        ClusterLevel.parseFrom(readOldMeta(StateKeys.FEATURE_LEVEL).orElse(ByteString.EMPTY))
            .getLevel();
    if (initialState.featureLevel() < level) {
      throw new RestoreRefusedException(
          "the backup is of level %s, so it needs nodes of release %s or later"
              .formatted(level, Levels.release(level)),
          "Start every node with that release, and repeat the restore.");
    }
  }

  private void buildKv(GroupLayout group, GroupFiller filler) throws IOException {
    long nowMillis = options.nowMicros() / MICROS_PER_MILLI;
    long shiftMillis = options.shiftTtl() ? Math.max(0, nowMillis - options.stateMillis()) : 0;
    // The first log index also serves as the slot table's epoch. There is no last move (0).
    KvRestore restore =
        new KvRestore(
            origin,
            origin.index(),
            settings,
            initialState.slots().ranges(group.getId()),
            shiftMillis,
            0);
    KvEngine engine = filler.fill(group, restore);
    restore.endTransactions(engine, decisions);
    KvCopy result = new KvCopy(engine);
    expiredKeys += result.countExpiredBy(Math.max(nowMillis, result.clockMillis()));
    built.add(new RestoredCluster.Group(group, engine, result.keys(), result.keyBytes()));
  }

  /**
   * Returns an engine with the group's slots. If possible, the engine of an old group with exactly
   * those slots is converted in place instead of being copied.
   */
  private KvEngine copySlots(GroupLayout group, KvRestore restore) throws IOException {
    KvEngine engine = null;
    for (Map.Entry<Replay, KvCopy> candidate : slots.groups().entrySet()) {
      KvCopy copy = candidate.getValue();
      if (!restore.slots().isEmpty()
          && restore.canReuse(copy)
          && slots.suppliesExactlyOwnedSlots(copy)) {
        engine = candidate.getKey().engine();
        restore.reuse(engine);
        progress.advance(copy.keyBytes());
      }
    }
    if (engine == null) {
      engine = newEngine(group);
      restore.build(engine, slots::of, progress::advance);
    }
    return engine;
  }

  private void buildKeyspace(GroupLayout group) throws IOException {
    Optional<Replay> replay = keyspace(group.getName());
    StateMachine.Size size =
        replay.map(found -> found.machine().size()).orElse(new StateMachine.Size(0, 0));
    KvEngine engine = replay.isPresent() ? replay.get().engine() : newEngine(group);
    MvccRestore.rebase(engine, origin);
    built.add(new RestoredCluster.Group(group, engine, size.keys(), size.bytes()));
  }

  private KvEngine newEngine(GroupLayout group) throws IOException {
    opened.add(workspace.newEngine("built/" + group.getId()));
    return opened.getLast();
  }
}
