package dev.flotilla.raft.recovery;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.log.BackgroundWork;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogDamagedException;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.LogRepair;
import dev.flotilla.raft.log.ReplicaDamagedException;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.replica.ReplicaDirectory;
import dev.flotilla.raft.replica.Seeds;
import dev.flotilla.raft.replica.Tombstones;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the node's write-ahead log and its replicas' directories, and repairs a damaged log
 * (hazards H34, H35 in docs/internals/hazards.md).
 *
 * <p>Every step is crash-safe and idempotent. First, each replica that may have lost durable data
 * gets a new incarnation; it neither votes nor serves until its group has admitted it again. Only
 * then is the log replaced by its intact part. The leader sends the missing entries. Replicas that
 * lost nothing keep their incarnation.
 */
final class WalRecovery {
  private static final Logger log = LoggerFactory.getLogger(WalRecovery.class);
  static final String WAL = "wal";

  private final NodeOptions options;
  private final Disk disk;
  private final RandomStreams random;
  private final LogIdentity owner;
  private final Map<Integer, ReplicaSpec> specs = new TreeMap<>();

  /** The directories of the configured groups, and of any found only in the damaged log. */
  private final SortedMap<Integer, ReplicaDirectory> directories = new TreeMap<>();

  WalRecovery(
      NodeOptions options,
      Disk disk,
      RandomStreams random,
      LogIdentity owner,
      List<ReplicaSpec> specs) {
    this.options = options;
    this.disk = disk;
    this.random = random;
    this.owner = owner;
    specs.forEach(spec -> this.specs.put(spec.group(), spec));
  }

  /**
   * Opens the log, repairing it if necessary.
   *
   * @param hadLog whether the node had a log here before, so that a missing log means lost data
   * @throws LogDamagedException when the log is damaged and no peer can repair it
   */
  WriteAheadLog open(boolean hadLog, BackgroundWork background) throws IOException {
    Set<Integer> kept = keptGroups();
    for (int group : kept) {
      openDirectory(group);
    }
    if (hadLog && !WriteAheadLog.exists(disk, WAL)) {
      renewIncarnations(kept, "its log is gone", _ -> Salvage.NOTHING);
    }
    WriteAheadLog wal = openRepaired(background);
    try {
      finishDeletions(wal);
      for (ReplicaSpec spec : specs.values()) {
        reconcile(spec, wal);
      }
      closeUnusedDirectories();
      return wal;
    } catch (IOException | RuntimeException e) {
      DiskFiles.cleanUpAfterFailure(e, wal);
      throw e;
    }
  }

  /**
   * Returns the configured groups, without those whose directory may be partly deleted because a
   * deletion or a bootstrap from a seed was interrupted.
   */
  private Set<Integer> keptGroups() throws IOException {
    Set<Integer> kept = new TreeSet<>(specs.keySet());
    kept.removeAll(Tombstones.unfinished(disk));
    kept.removeAll(Seeds.committedGroups(disk));
    return kept;
  }

  private void finishDeletions(WriteAheadLog wal) throws IOException {
    for (int group : Tombstones.unfinished(disk)) {
      log.info("{}: finishing its deletion", name(group));
      // begin() makes sure that the marker is durable, and finish() deletes the group's directory.
      Tombstones.begin(disk, group);
      if (wal.group(group).isPresent()) {
        wal.remove(group);
        wal.sync();
      }
      Tombstones.finish(disk, group);
    }
  }

  private void closeUnusedDirectories() throws IOException {
    for (Map.Entry<Integer, ReplicaDirectory> directory : directories.entrySet()) {
      if (!specs.containsKey(directory.getKey())) {
        directory.getValue().close();
      }
    }
    directories.keySet().retainAll(specs.keySet());
  }

  /** Opens or creates a group's directory without using the log. */
  ReplicaDirectory openOrCreateDirectory(ReplicaSpec spec, boolean inWal) throws IOException {
    int group = spec.group();
    Optional<SnapshotMeta> seed = Seeds.committedBase(disk, group);
    if (seed.isPresent() && !directories.containsKey(group)) {
      ReplicaDirectory.delete(disk, group);
      directories.put(
          group,
          create(
              group, new HardState(seed.get().term(), HardState.NO_VOTE), /* rejoining= */ false));
    }
    Optional<ReplicaDirectory> found = openDirectory(group);
    if (found.isPresent()) {
      return found.get();
    }
    if (inWal) {
      throw new ReplicaDamagedException(
          name(group) + ": both copies of its term and vote are missing");
    }
    // A joining replica is created as rejoining, because it may have been a member before, and have
    // lost its votes and entries along with its directory.
    ReplicaDirectory directory = create(group, HardState.INITIAL, spec.bootstrap().isEmpty());
    directories.put(group, directory);
    return directory;
  }

  ReplicaDirectory directory(int group) {
    ReplicaDirectory directory = directories.get(group);
    if (directory == null) {
      throw new IllegalStateException(name(group) + " has no folder");
    }
    return directory;
  }

  void closeAfter(Exception cause) {
    directories.values().forEach(directory -> DiskFiles.cleanUpAfterFailure(cause, directory));
    directories.clear();
  }

  private Optional<ReplicaDirectory> openDirectory(int group) throws IOException {
    ReplicaDirectory known = directories.get(group);
    if (known != null) {
      return Optional.of(known);
    }
    Optional<ReplicaDirectory> found =
        ReplicaDirectory.open(disk, name(group), owner, group, incarnationRandom(group));
    found.ifPresent(directory -> directories.put(group, directory));
    return found;
  }

  private RandomGenerator incarnationRandom(int group) {
    return random.stream("incarnation/g" + group);
  }

  private String name(int group) {
    ReplicaSpec spec = specs.get(group);
    return options.name() + " " + (spec == null ? "g" + group : spec.name());
  }

  private WriteAheadLog openRepaired(BackgroundWork background) throws IOException {
    try {
      return WriteAheadLog.open(disk, WAL, owner, options.wal(), background);
    } catch (LogDamagedException e) {
      log.error("{}: the log is damaged: {}", options.name(), e.getMessage());
      repair(e);
    }
    return WriteAheadLog.open(disk, WAL, owner, options.wal(), background);
  }

  private void repair(LogDamagedException damage) throws IOException {
    try (LogRepair repair = LogRepair.read(disk, WAL, owner)) {
      Set<Integer> lost = new TreeSet<>(specs.keySet());
      lost.addAll(repair.damagedGroups());
      // A deleted replica has nothing to lose, and must not get a directory again.
      lost.removeAll(Tombstones.unfinished(disk));
      lost.removeAll(Seeds.committedGroups(disk));
      lost.removeAll(repair.intactGroups());
      renewIncarnations(
          lost,
          "a part of its log is damaged (" + damage.getMessage() + ")",
          group -> new Salvage(repair.hardState(group), repair.membership(group)));
      repair.replaceLog(options.wal());
      log.warn(
          "{}: the log is repaired: groups {} lost nothing, groups {} rejoin",
          options.name(),
          repair.intactGroups(),
          lost);
    }
  }

  /** The state of a group that can still be read from a damaged log. */
  private record Salvage(HardState hardState, Membership membership) {
    static final Salvage NOTHING = new Salvage(HardState.INITIAL, Membership.EMPTY);

    static Salvage of(GroupLog log) {
      return new Salvage(log.hardState(), log.membershipAt(log.lastIndex()));
    }
  }

  /**
   * Gives each group's replica a new incarnation. Changes nothing if one of the groups has no other
   * member to recover from.
   */
  private void renewIncarnations(Set<Integer> groups, String reason, IntFunction<Salvage> salvage)
      throws IOException {
    Map<Integer, HardState> inLog = new TreeMap<>();
    for (int group : groups) {
      Salvage found = salvage.apply(group);
      inLog.put(group, found.hardState());
      ReplicaSpec spec = specs.get(group);
      if (spec != null && spec.isOnlyMember(options.node(), found.membership())) {
        throw new LogDamagedException(
            name(group) + ": " + reason + ", and the group has no other member");
      }
    }
    for (Map.Entry<Integer, HardState> logged : inLog.entrySet()) {
      int group = logged.getKey();
      Optional<ReplicaDirectory> directory = openDirectory(group);
      if (directory.isPresent()) {
        directory
            .get()
            .saveHardState(newer(directory.get().hardState(), logged.getValue(), name(group)));
        // A minimum term of 0 keeps the term and vote.
        directory.get().renewIncarnation(reason, 0);
      } else if (specs.containsKey(group)) {
        log.warn("{}: {}; it rejoins its group", name(group), reason);
        directories.put(group, create(group, logged.getValue(), /* rejoining= */ true));
      }
    }
  }

  /** Creates a replica's directory. A rejoining replica must wait for its group to admit it. */
  private ReplicaDirectory create(int group, HardState hardState, boolean rejoining)
      throws IOException {
    return ReplicaDirectory.create(
        disk, name(group), owner, group, incarnationRandom(group), hardState, rejoining);
  }

  /** Reconciles a group's directory with its log, even after a crash during recovery. */
  void reconcile(ReplicaSpec spec, WriteAheadLog wal) throws IOException {
    int group = spec.group();
    discardDivergedLog(group, wal);
    boolean inWal = wal.group(group).isPresent();
    ReplicaDirectory directory = openOrCreateDirectory(spec, inWal);
    Optional<SnapshotMeta> seed = Seeds.committedBase(disk, group);
    if (seed.isPresent()) {
      log.info("{}: founding it on a given state at index {}", name(group), seed.get().index());
      if (inWal) {
        wal.remove(group);
      }
      wal.create(group, seed.get());
    } else if (!inWal) {
      // A term or vote without a log means that the replica has lost entries that it may have
      // acknowledged. The replica then needs a new incarnation, unless it has just got one, under
      // which it has neither voted nor acknowledged anything.
      boolean hasHardState = !directory.hardState().equals(HardState.INITIAL);
      if (hasHardState && !directory.hasFreshRejoinIdentity()) {
        renewIncarnations(
            Set.of(group), "the group is missing from the write-ahead log", _ -> Salvage.NOTHING);
      }
      Membership initial = directory.isRejoining() ? Membership.EMPTY : spec.bootstrap();
      wal.create(group, new SnapshotMeta(0, 0, initial));
    } else if (spec.isNew() && wasNeverContacted(directory, wal.group(group).orElseThrow())) {
      // The operator has declared the group new, so there is nothing to join.
      log.info("{}: was waiting to join, but the group is declared new", name(group));
      directory.clearRejoining();
      wal.remove(group);
      wal.create(group, new SnapshotMeta(0, 0, spec.bootstrap()));
    }
    HardState inLog = wal.group(group).orElseThrow().hardState();
    HardState newest = newer(directory.hardState(), inLog, directory.name());
    directory.saveHardState(newest);
    if (!newest.equals(inLog)) {
      wal.group(group).orElseThrow().setHardState(newest);
    }
  }

  /** Resets a replica whose log differs from a quorum's, so that it rejoins as a new one. */
  private void discardDivergedLog(int group, WriteAheadLog wal) throws IOException {
    ReplicaDirectory directory = directories.get(group);
    if (directory == null || !directory.isLogDiverged()) {
      return;
    }
    Optional<GroupLog> diverged = wal.group(group);
    renewIncarnations(
        Set.of(group),
        "its log differs from that of a quorum",
        _ -> diverged.map(Salvage::of).orElse(Salvage.NOTHING));
    if (diverged.isPresent()) {
      wal.remove(group);
      wal.sync();
    }
    directory.discardDivergedLog();
  }

  /**
   * Returns whether the replica waits for a leader and no peer has contacted it. Any message from a
   * peer, even a heartbeat, would have raised its term above 0.
   */
  private static boolean wasNeverContacted(ReplicaDirectory directory, GroupLog log) {
    return log.base().index() == 0
        && log.base().membership().isEmpty()
        && log.lastIndex() == 0
        && log.hardState().equals(HardState.INITIAL)
        && directory.hardState().equals(HardState.INITIAL);
  }

  /** Returns the newer copy of term and vote. The directory's copy is written first. */
  static HardState newer(HardState inDirectory, HardState inLog, String name) throws IOException {
    if (inDirectory.term() != inLog.term()) {
      return inDirectory.term() > inLog.term() ? inDirectory : inLog;
    }
    if (inDirectory.vote() != inLog.vote()
        && inDirectory.vote() != HardState.NO_VOTE
        && inLog.vote() != HardState.NO_VOTE) {
      throw new ReplicaDamagedException(
          "%s: conflicting votes in term %s: its folder says node %s, its log says node %s"
              .formatted(name, inDirectory.term(), inDirectory.vote(), inLog.vote()));
    }
    return inDirectory.vote() == HardState.NO_VOTE ? inLog : inDirectory;
  }
}
