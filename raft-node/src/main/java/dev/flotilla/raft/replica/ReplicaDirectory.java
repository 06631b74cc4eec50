package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.ReplicaIdentity;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.ReplicaDamagedException;
import dev.flotilla.raft.log.ReplicaFile;
import dev.flotilla.raft.log.ReplicaRecord;
import java.io.IOException;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of one replica, {@code groups/g<id>}. It contains {@code replica-a} and {@code
 * replica-b} (two copies of identity, term and vote), {@code state/} and {@code snapshots/}. A
 * replica with a new incarnation is <i>rejoining</i> until its group has admitted it.
 */
public final class ReplicaDirectory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReplicaDirectory.class);
  public static final String GROUPS = "groups";
  private static final String STATE = "/state";
  private static final String QUARANTINE = "/state.damaged";
  private static final String DAMAGED_MARKER = "/STATE-DAMAGED";
  private static final String DIVERGED_MARKER = "/LOG-DIVERGED";

  private final Disk disk;
  private final String name;
  private final int group;
  private final String path;
  private final RandomGenerator random;
  private final ReplicaFile file;

  /**
   * Whether the identity is new since the directory was opened, so that no vote or acknowledgement
   * was sent under it.
   */
  private boolean justCreated;

  private ReplicaDirectory(
      Disk disk, String name, int group, RandomGenerator random, ReplicaFile file) {
    this.disk = disk;
    this.name = name;
    this.group = group;
    this.path = path(group);
    this.random = random;
    this.file = file;
  }

  static String path(int group) {
    return GROUPS + "/g" + group;
  }

  /**
   * Opens the directory of an existing replica, or returns empty if there is none.
   *
   * @param name node and group, for log lines
   * @throws ReplicaDamagedException when term and vote are lost
   */
  public static Optional<ReplicaDirectory> open(
      Disk disk, String name, LogIdentity owner, int group, RandomGenerator random)
      throws IOException {
    return ReplicaFile.open(disk, path(group), owner, group)
        .map(file -> new ReplicaDirectory(disk, name, group, random, file));
  }

  public static ReplicaDirectory create(
      Disk disk,
      String name,
      LogIdentity owner,
      int group,
      RandomGenerator random,
      HardState hardState,
      boolean rejoining)
      throws IOException {
    ReplicaRecord record = new ReplicaRecord(newIncarnation(random, 0), rejoining, hardState);
    ReplicaFile file = ReplicaFile.create(disk, path(group), owner, group, record);
    ReplicaDirectory directory = new ReplicaDirectory(disk, name, group, random, file);
    directory.justCreated = true;
    return directory;
  }

  /**
   * Deletes the replica's directory, if it exists. The replica must not have made any promise (a
   * vote or an acknowledgement) that its group relies on.
   */
  public static void delete(Disk disk, int group) throws IOException {
    disk.createDirectories(GROUPS);
    disk.deleteRecursively(path(group));
    disk.syncDirectory(GROUPS);
  }

  private static long newIncarnation(RandomGenerator random, long other) {
    long candidate = random.nextLong();
    while (candidate == 0 || candidate == other) {
      candidate = random.nextLong();
    }
    return candidate;
  }

  public String name() {
    return name;
  }

  public ReplicaIdentity identity() {
    return new ReplicaIdentity(file.record().incarnation(), file.record().rejoining());
  }

  public HardState hardState() {
    return file.record().hardState();
  }

  public boolean isRejoining() {
    return file.record().rejoining();
  }

  /**
   * Returns whether the replica is rejoining and has neither voted nor acknowledged entries yet.
   * {@link #isRejoining} is not sufficient, because it stays true until the first startup after the
   * group has admitted the replica.
   */
  public boolean hasFreshRejoinIdentity() {
    return justCreated && isRejoining();
  }

  public void saveHardState(HardState hardState) throws IOException {
    file.saveHardState(hardState);
  }

  /**
   * Takes a new incarnation durably, because this replica may have lost votes or entries that it
   * had acknowledged. Term and vote are kept, unless {@code minTerm} is higher.
   */
  public void renewIncarnation(String reason, long minTerm) throws IOException {
    HardState known = file.record().hardState();
    HardState kept = known.term() >= minTerm ? known : new HardState(minTerm, HardState.NO_VOTE);
    long incarnation = newIncarnation(random, file.record().incarnation());
    log.warn(
        "{} in term {}: {}; replica {} is retired and rejoins its group as {}",
        name,
        kept.term(),
        reason,
        Long.toHexString(file.record().incarnation()),
        Long.toHexString(incarnation));
    file.renew(incarnation, kept);
    justCreated = true;
  }

  /** Clears the rejoining flag, once the group has admitted this incarnation. */
  public void clearRejoining() throws IOException {
    file.clearRejoining();
  }

  public String statePath() {
    return path + STATE;
  }

  public String snapshotsPath() {
    return path + "/snapshots";
  }

  public void prepare() throws IOException {
    if (disk.exists(path + DAMAGED_MARKER)) {
      log.warn("{}: its state was found damaged before the restart", name);
      quarantineState();
    }
    disk.createDirectories(statePath());
    disk.createDirectories(snapshotsPath());
  }

  /** Makes the next start replace the state. */
  public void markStateDamaged() {
    try {
      DiskFiles.createMarker(disk, path + DAMAGED_MARKER);
    } catch (IOException e) {
      // The next start detects the damage itself.
      log.warn("{}: could not mark the state as damaged", name, e);
    }
  }

  /**
   * Makes the next start replace log, state and identity. Returns the exception to throw, which
   * stops the node.
   */
  StorageFailure markLogDiverged(long index) {
    IOException damage =
        new IOException("a quorum of the group has another log at " + index + " than this replica");
    try {
      DiskFiles.createMarker(disk, path + DIVERGED_MARKER);
    } catch (IOException e) {
      // The mismatch is detected again after the restart.
      damage.addSuppressed(e);
    }
    return new StorageFailure("comparing the log of " + name, damage);
  }

  /** Returns whether the log was found to differ from a quorum's before the last restart. */
  public boolean isLogDiverged() throws IOException {
    return disk.exists(path + DIVERGED_MARKER);
  }

  /**
   * Removes the state and snapshots built from a diverged log. Call after the log is removed and
   * the identity is reset.
   */
  public void discardDivergedLog() throws IOException {
    disk.deleteRecursively(snapshotsPath());
    quarantineState();
    disk.delete(path + DIVERGED_MARKER);
    disk.syncDirectory(path);
  }

  /** Replaces the damaged state by an empty directory. The last one is kept for inspection. */
  public void quarantineState() throws IOException {
    if (disk.exists(statePath())) {
      disk.deleteRecursively(path + QUARANTINE);
      disk.rename(statePath(), path + QUARANTINE);
    }
    disk.syncDirectory(path);
    disk.createDirectories(statePath());
    disk.delete(path + DAMAGED_MARKER);
    disk.syncDirectory(path);
    log.warn("{}: the state of group {} is set aside in {}", name, group, path + QUARANTINE);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
