package dev.flotilla.simulation.backup;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.restore.Rebuild;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.backup.write.CutFormat;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.proto.kv.v1.QuotaList;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.check.QuotaChecks;
import dev.flotilla.simulation.check.StateAudits;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.redis.RedisWorkload;
import dev.flotilla.simulation.workload.TxnWorkload;
import dev.flotilla.simulation.workload.WriteChain.Write;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.HostClock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Restores each consistent cut (one log position per group) of a simulation run into a cluster of
 * one to four groups, and checks the result against a client's numbered sequential writes. The
 * restored cluster must contain a gapless prefix of those writes, with every write acknowledged
 * before the cut began and none sent after it ended. The restored revisions and log indexes must
 * exceed those of the old cluster and of every earlier restore.
 */
final class RestoreCheck {
  private static final long MICROS_BETWEEN_RESTORES = 1_000_000;

  /**
   * The number of most recently written keys that are written again to check their new revisions.
   * Several keys are needed because each slot has a separate revision counter.
   */
  private static final int REWRITTEN_KEYS = 6;

  private final World world;
  private final Archive archive;

  /**
   * Records every applied log entry, and the revisions, log indexes and lease ids that a restored
   * cluster must not reuse.
   */
  private final CommittedLogs logs;

  private final List<Write> writes;
  private final @Nullable TxnWorkload transactions;
  private final @Nullable RedisWorkload redis;
  private final SplittableRandom random;
  private final Map<Integer, ClusterState> initialStates = new TreeMap<>();

  /**
   * Checks that a balancer that outlives a restore drops its cached records. Null if this run's
   * balancers cache none.
   */
  private final @Nullable CacheRestoreCheck cache;

  private long nowMicros;

  RestoreCheck(
      World world,
      Archive archive,
      CommittedLogs logs,
      List<Write> writes,
      @Nullable TxnWorkload transactions,
      @Nullable RedisWorkload redis) {
    this.redis = redis;
    this.transactions = transactions;
    this.world = world;
    this.archive = archive;
    this.logs = logs;
    this.writes = writes;
    this.cache = world.hasReadCaches() ? new CacheRestoreCheck(world) : null;
    // An arbitrary id keeps this random stream independent of all others.
    this.random = world.randomStream(22_003, /* sequence= */ 0);
    // The restore uses the simulation's true time. Injected faults may have set the nodes' clocks
    // ahead of it.
    this.nowMicros = HostClock.wallMillisAt(world.timeline().nowNanos()) * 1_000;
  }

  /**
   * Restores and checks every cut, and then the end of the archive (the stored backups and logs,
   * grouped into one generation per history of the cluster). A cut is identified by its label, a
   * timestamp. A cut that is not in the archive, because it was pruned or precedes the first
   * backup, is replayed from the recorded logs.
   */
  void check(List<TakenCut> cuts) throws IOException {
    List<Generation> generations = archive.generations();
    List<ArchivedCut> archived = new ArrayList<>(archive.cuts(generations.getFirst()));
    archived.replaceAll(RestoreCheck::withoutArchiveFields);
    for (TakenCut taken : cuts) {
      Workspace workspace = Workspace.inMemory(new SimulatedDisk());
      long cutMillis = taken.cut().getLabelMillis();
      BitSet found;
      if (archived.remove(CutFormat.toArchivedCut(taken.cut()))) {
        world.coverage().hit(CoverageMark.CUT_RESTORED_FROM_ARCHIVE);
        found =
            restore(
                archive.choose(new RestoreGoal.Label(cutMillis), generations), taken, workspace);
      } else {
        world.coverage().hit(CoverageMark.CUT_RESTORED_FROM_LOGS);
        found = rebuild(replay(taken.cut(), workspace), cutMillis, taken, workspace);
      }
      checkPrefix(taken, found);
    }
    if (!archived.isEmpty()) {
      throw new Violation("the archive has only cuts that were taken", archived.toString());
    }
    RestorePoint end = archive.choose(new RestoreGoal.End(), generations);
    if (restore(end, null, Workspace.inMemory(new SimulatedDisk())).cardinality()
        != writes.size()) {
      throw new Violation("the end of the archive has all that was archived", end.cut().toString());
    }
    world.coverage().hit(CoverageMark.END_RESTORED);
  }

  /**
   * Returns the cut without the fields that the backup service adds when archiving it: the wall
   * clock, and the descriptions of newly added groups.
   */
  private static ArchivedCut withoutArchiveFields(ArchivedCut archived) {
    ArchivedCut.Builder cut = archived.toBuilder().clearClockMillis();
    cut.getPositionsBuilderList().forEach(CutPosition.Builder::clearAdded);
    return cut.build();
  }

  private BitSet restore(RestorePoint point, @Nullable TakenCut cut, Workspace workspace)
      throws IOException {
    world
        .coverage()
        .hitIf(
            point.groups().stream().anyMatch(group -> group.getIndex() == 0),
            CoverageMark.ADDED_GROUP_RESTORED_FROM_ITS_LOG);
    try (ReplayedGroups groups =
        ReplayedGroups.of(archive, point, workspace, ProgressMeter.silent())) {
      return rebuild(groups.all(), point.cut().getMillis(), cut, workspace);
    }
  }

  /**
   * Applies each group's recorded log, up to the cut, to a new state machine in the workspace
   * (scratch storage).
   */
  private List<Replay> replay(Cut cut, Workspace workspace) throws IOException {
    List<Replay> groups = new ArrayList<>();
    for (CutGroup end : cut.getGroupsList()) {
      groups.add(new Replay(workspace, end.getGroup(), end.getName(), end.getKind()));
      groups.getLast().apply(logs.upTo(end));
      if (end.hasStateHash()) {
        groups.getLast().requireHash(end.getStateHash());
      }
    }
    return groups;
  }

  /**
   * Builds and checks a new cluster from the replayed groups, and returns the sequence numbers of
   * the writes that it contains.
   *
   * @param cut the restored cut, or null for the end of the archive, which may contain a partial
   *     transaction
   */
  private BitSet rebuild(
      List<Replay> oldGroups, long cutMillis, @Nullable TakenCut cut, Workspace workspace)
      throws IOException {
    int count = 1 + random.nextInt(4);
    // Sharded (KV) groups own slots, unlike etcd-style (MVCC) groups. A KvCopy reads their state.
    List<KvCopy> sharded =
        oldGroups.stream().filter(Replay::isKv).map(it -> new KvCopy(it.engine())).toList();
    world.coverage().hitIf(sharded.size() != count, CoverageMark.RESTORED_INTO_OTHER_GROUPS);
    world
        .coverage()
        .hitIf(
            sharded.stream().anyMatch(it -> !it.frozenSlots().isEmpty()),
            // Slots are frozen during the final handover of a migration.
            CoverageMark.CUT_WITH_FROZEN_SLOTS);
    world
        .coverage()
        .hitIf(sharded.stream().anyMatch(it -> it.lockedKeys() > 0), CoverageMark.CUT_WITH_LOCKS);
    ClusterState state = initialStates.computeIfAbsent(count, RestoreCheck::clusterOf);
    nowMicros += MICROS_BETWEEN_RESTORES;
    // No minimum start index, unchanged expiry times, and a random nonzero generation id.
    Rebuild.Options options =
        new Rebuild.Options(nowMicros, cutMillis, 0, /* shiftTtl= */ false, random.nextLong() | 1);
    Optional<ByteString> quotas = quotasIn(oldGroups);
    RestoredCluster cluster =
        Rebuild.of(oldGroups, state, options, workspace, ProgressMeter.silent());
    // Sharded groups have ids below KEYSPACE. Their options assign no slots, because the restored
    // state already has them.
    SortedMap<Integer, StateMachine> machines = new TreeMap<>();
    for (RestoredCluster.Group group : cluster.groups()) {
      machines.put(
          group.layout().getId(),
          group.layout().getId() < Topology.KEYSPACE
              ? new KvStateMachine(group.engine(), KvOptions.unassigned(), 0)
              : new MvccStateMachine(group.engine(), MvccSettings.DEFAULT));
    }
    Function<Write, StateMachine> owner =
        write ->
            Objects.requireNonNull(
                machines.get(
                    write.isInEtcdKeyspace()
                        ? Topology.KEYSPACE
                        : state.slots().groupOf(Slots.of(write.key().toByteArray()))));
    // ChainReader looks up each of the sequential writes in the group that owns its key.
    BitSet found = new BitSet();
    for (Write write : writes) {
      found.set(
          write.number(),
          ChainReader.contains(owner.apply(write), write)
              .orElseThrow(
                  () -> new Violation("a restored cluster serves all slots", write.toString())));
    }
    if (cache != null) {
      cache.check(state.slots(), machines, writes, found);
    }
    // Each bank transfer of the transactional workload must be restored completely or not at all.
    if (transactions != null && cut != null) {
      new RestoredTransactionCheck(
              transactions,
              world.coverage(),
              slot -> Objects.requireNonNull(machines.get(state.slots().groupOf(slot))))
          .check(cut, machines.headMap(Topology.KEYSPACE).values());
    }
    if (redis != null && cut != null) {
      // Audit the stored Redis data, and check it like a read that ran while the cut was taken.
      redis.checkRestored(
          machines.headMap(Topology.KEYSPACE).values(), cut.beganNanos(), cut.endedNanos());
      for (ByteString key : redis.watchedKeys()) {
        StateMachine group = machines.get(state.slots().groupOf(Slots.of(key)));
        StateAudits.requireNoOldMark(Objects.requireNonNull(group), key, logs.maxRevisionOrIndex());
      }
      for (Command commit : redis.largeCommitsAfter(cut.endedNanos())) {
        int primary = state.slots().groupOf(commit.getCommit().getAttempt().getAnchorSlot());
        requireRefused(Objects.requireNonNull(machines.get(primary)), commit);
      }
    }
    checkCountersAdvanced(machines, owner);
    quotas.ifPresent(
        list -> checkQuotas(list, cluster, machines.headMap(Topology.KEYSPACE).values()));
    return found;
  }

  /**
   * Checks that a late Commit is rejected as fenced by the transaction's primary group ("anchor" on
   * the wire), which stores the commit decision. A restore drops the uncommitted writes of a large
   * (multi-step, two-phase locking) transaction, but its coordinator may survive and still try to
   * commit.
   */
  private void requireRefused(StateMachine primary, Command commit) {
    CommandResult result =
        Protobufs.parse(CommandResult.parser(), apply(primary, commit.toByteArray()));
    if (result.getStatus() != Status.STATUS_FENCED) {
      throw new Violation("a restore removes every primary lock", Protobufs.oneLine(result));
    }
    world.coverage().hit(CoverageMark.LARGE_COMMIT_REFUSED_AFTER_RESTORE);
  }

  private static Optional<ByteString> quotasIn(List<Replay> oldGroups) {
    return oldGroups.stream()
        .filter(group -> !group.isKv() && group.name().equals(GroupView.META))
        .findFirst()
        .flatMap(meta -> MvccRestore.valueOf(meta.engine(), StateKeys.QUOTAS));
  }

  private void checkQuotas(
      ByteString list, RestoredCluster cluster, Collection<StateMachine> groups) {
    Optional<ByteString> restored =
        cluster.groups().stream()
            .filter(group -> group.layout().getId() == Topology.METADATA_GROUP)
            .findFirst()
            .flatMap(meta -> MvccRestore.valueOf(meta.engine(), StateKeys.QUOTAS));
    if (!restored.equals(Optional.of(list))) {
      throw new Violation("a backup keeps the quotas", "the restored meta has " + restored);
    }
    List<Quota> quotas = Protobufs.parse(QuotaList.parser(), list).getQuotasList();
    // Install the storage quotas, and check the usage that the groups compute. The origin is the
    // log position at which all restored groups start.
    QuotaChecks.requireCountedAfterRestore(quotas, cluster.origin().index(), groups);
    world.coverage().hitIf(!quotas.isEmpty(), CoverageMark.QUOTA_RESTORED);
  }

  private static ClusterState clusterOf(int shardedGroups) {
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    IntStream.concat(
            IntStream.rangeClosed(1, shardedGroups),
            IntStream.of(Topology.KEYSPACE, Topology.METADATA_GROUP))
        .forEach(group -> groups.put(group, new TreeSet<>(List.of(1))));
    Topology topology = new Topology(1, groups, 0);
    // The layout lists all groups and their members. The ring groups are those that own slots.
    return new InitialClusterState(
            topology.layout(), topology.ringGroups(), KvSettings.DEFAULT.toProto(), List.of())
        .state();
  }

  private void checkPrefix(TakenCut taken, BitSet found) {
    int prefix = found.nextClearBit(1) - 1;
    String cut = "the cut that began at %d ns has 1 to %d".formatted(taken.beganNanos(), prefix);
    if (found.cardinality() > prefix) {
      throw new Violation(
          "a cut restores to a gapless prefix", cut + ", and " + found.nextSetBit(prefix + 1));
    }
    if (prefix < writes.size() && writes.get(prefix).ackedNanos() < taken.beganNanos()) {
      throw new Violation(
          "a cut has all that was acknowledged before it", cut + ", and not " + writes.get(prefix));
    }
    if (prefix > 0 && writes.get(prefix - 1).sentNanos() > taken.endedNanos()) {
      throw new Violation("a cut has nothing that was sent after it", cut);
    }
  }

  private void checkCountersAdvanced(
      Map<Integer, StateMachine> machines, Function<Write, StateMachine> owner) {
    List<Long> numbers = new ArrayList<>();
    machines.values().forEach(machine -> numbers.add(machine.applied().index()));
    for (Write write : writes.subList(Math.max(0, writes.size() - REWRITTEN_KEYS), writes.size())) {
      numbers.add(rewrite(owner.apply(write), write));
    }
    if (Collections.min(numbers) <= logs.maxRevisionOrIndex()) {
      throw new Violation(
          "numbers after a restore are above all earlier ones",
          numbers + " after " + logs.maxRevisionOrIndex());
    }
    numbers.forEach(logs::recordRevisionOrIndex);
    long lease =
        applyMvcc(
                Objects.requireNonNull(machines.get(Topology.KEYSPACE)), MvccRequests.grant(0, 60))
            .getLease();
    if (lease == 0 || !logs.recordLeaseId(lease)) {
      throw new Violation("no lease id repeats after a restore", String.valueOf(lease));
    }
  }

  /** Writes the key again, and returns its new revision. */
  private static long rewrite(StateMachine machine, Write write) {
    if (write.isInEtcdKeyspace()) {
      return applyMvcc(
              machine, MvccRequests.txn(MvccRequests.put(write.key().toStringUtf8(), "new")))
          .getRevision();
    }
    Command put = Command.newBuilder().setPut(Put.newBuilder().setKey(write.key())).build();
    return Protobufs.parse(CommandResult.parser(), apply(machine, put.toByteArray())).getRevision();
  }

  private static dev.flotilla.proto.mvcc.v1.CommandResult applyMvcc(
      StateMachine machine, dev.flotilla.proto.mvcc.v1.Command command) {
    return Protobufs.parse(
        dev.flotilla.proto.mvcc.v1.CommandResult.parser(), apply(machine, command.toByteArray()));
  }

  static byte[] apply(StateMachine machine, byte[] command) {
    AppliedPosition last = machine.applied();
    CommittedEntry entry =
        new CommittedEntry(
            last.index() + 1,
            last.term(),
            machine.clockMillis(),
            /* fromClients= */ true,
            List.of(command));
    return machine.apply(List.of(entry)).getFirst().getFirst();
  }
}
