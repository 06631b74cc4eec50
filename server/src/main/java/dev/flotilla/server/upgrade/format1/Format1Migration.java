package dev.flotilla.server.upgrade.format1;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.NodeIdentity;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogIdentity;
import dev.flotilla.raft.log.ReplicaFile;
import dev.flotilla.raft.log.ReplicaRecord;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates a node's data directory from the legacy on-disk format 1. The converted WAL and state
 * machines are written to a staging directory, committed by raising the format in the node's
 * identity file, and then moved into place. The package documentation explains crash safety.
 */
public final class Format1Migration {
  private static final Logger LOG = LoggerFactory.getLogger(Format1Migration.class);

  /** The format that a migration produces. */
  public static final int MIGRATED_FORMAT = 3;

  private static final String STAGING = "migration";
  private static final String WAL = "wal";
  private static final String GROUPS = "groups";
  private static final Pattern SNAPSHOT = Pattern.compile("(\\d{1,18})-(\\d{1,18})");
  private static final int SYNC_BYTES = 4 << 20;

  private final ClusterConfig config;
  private final ClusterConfig.Node self;
  private final Disk disk;
  private final Function<String, KvEngine> engines;
  private final RandomGenerator random;

  /**
   * Creates a migration of a data directory, whose lock the caller must hold. {@code engines} opens
   * the storage engine in a given subdirectory.
   */
  public Format1Migration(
      ClusterConfig config,
      ClusterConfig.Node self,
      Disk disk,
      Function<String, KvEngine> engines,
      RandomGenerator random) {
    this.config = config;
    this.self = self;
    this.disk = disk;
    this.engines = engines;
    this.random = random;
  }

  /**
   * Migrates the directory if it has format 1, or finishes an interrupted migration. Throws a
   * {@link ServerException} if the old data cannot be copied, in which case it is unchanged.
   */
  public void run() throws IOException {
    Optional<NodeIdentityFile> identity =
        NodeIdentityFile.find(disk, config.clusterId(), self.id());
    if (identity.isEmpty()) {
      return;
    }
    if (identity.get().format() == NodeIdentityFile.FORMAT_1) {
      LOG.info("event=migration-started node={} from=1", self.name());
      try {
        stage(identity.get().identity());
      } catch (IOException | RuntimeException e) {
        throw migrationFailure(e);
      }
      identity.get().raise(MIGRATED_FORMAT, MIGRATED_FORMAT); // commits the migration
    }
    if (disk.exists(STAGING)) {
      replaceOldFiles();
      LOG.info("event=migration-done node={}", self.name());
    }
  }

  private void stage(NodeIdentity identity) throws IOException {
    LogIdentity owner = new LogIdentity(identity.node(), identity.incarnation());
    try (Format1Segments segments = new Format1Segments()) {
      Format1Log old = segments.read(disk, WAL, identity);
      // Discard everything from an earlier attempt except the state copies, which can be resumed.
      disk.deleteRecursively(staged(WAL));
      for (String name : disk.list(staged(GROUPS))) {
        if (!disk.exists(GROUPS + "/" + name)) {
          disk.deleteRecursively(staged(GROUPS + "/" + name));
        }
      }
      disk.createDirectories(staged(GROUPS));
      disk.syncDirectory(staged(GROUPS));
      for (String name : disk.list(GROUPS)) {
        if (name.matches("g\\d{1,5}")) {
          int id = Integer.parseInt(name.substring(1));
          copyState(name, Optional.ofNullable(old.groups().get(id)));
        }
      }
      try (WriteAheadLog wal =
          WriteAheadLog.open(disk, staged(WAL), owner, config.tuning().wal())) {
        for (Map.Entry<Integer, Format1Log.Group> group : old.groups().entrySet()) {
          copyLog(group.getKey(), group.getValue(), wal);
        }
        for (ClusterConfig.Group group : config.groups(GroupKind.MVCC)) {
          bootstrapGroup(group, wal, owner);
        }
        wal.sync();
        // Append a record that proves that the sync completed, so that later damage to the synced
        // records is not mistaken for a torn tail.
        wal.seal();
      }
    }
  }

  private void copyState(String name, Optional<Format1Log.Group> log) throws IOException {
    String directory = GROUPS + "/" + name;
    if (disk.exists(directory + "/STATE-DAMAGED")) {
      throw new IOException("the state in " + directory + " is marked as damaged");
    }
    try (KvEngine old = engines.apply(directory + "/state")) {
      // The log was compacted beyond the state, so a snapshot must fill the gap.
      if (log.isPresent() && log.get().base.index() > Format1State.appliedIndex(old)) {
        snapshotFor(log.get(), directory + "/snapshots").ifPresent(old::install);
      }
      // Restart the copy if the old state's header record has changed, as it does if the old
      // release ran again after the last attempt.
      String source = staged(name + ".source");
      ByteBuffer header = ByteBuffer.wrap(Format1State.header(old));
      if (!disk.exists(source) || !DiskFiles.read(disk, source, 256).equals(header)) {
        disk.deleteRecursively(staged(directory));
        disk.syncDirectory(staged(GROUPS));
        DiskFiles.writeAtomically(disk, source, header);
        disk.syncDirectory(STAGING);
      }
      try (KvEngine copy = engines.apply(staged(directory + "/state"))) {
        new Format1State(old, copy).copy();
      }
    }
    LOG.info("event=state-migrated node={} folder={}", self.name(), directory);
  }

  /**
   * Finds a snapshot from which the log continues. Such a snapshot exists if the node stopped after
   * receiving it but before installing it.
   */
  private Optional<String> snapshotFor(Format1Log.Group log, String snapshots) throws IOException {
    for (String name : disk.list(snapshots)) {
      Matcher matcher = SNAPSHOT.matcher(name);
      if (matcher.matches()
          && log.contains(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)))) {
        return Optional.of(snapshots + "/" + name);
      }
    }
    return Optional.empty();
  }

  private static void copyLog(int id, Format1Log.Group old, WriteAheadLog wal) throws IOException {
    GroupLog log = wal.create(id, old.base);
    log.setHardState(old.hardState);
    long unsynced = 0;
    for (Format1Log.StoredEntry entry : old.entries) {
      log.append(List.of(entry.read()));
      unsynced += entry.length();
      if (unsynced >= SYNC_BYTES) {
        wal.sync();
        unsynced = 0;
      }
    }
    wal.sync();
  }

  /**
   * Creates this node's replica of an etcd-style ({@code MVCC}) group, which format 1 did not have,
   * if the node is one of the group's initial voters.
   */
  private void bootstrapGroup(ClusterConfig.Group group, WriteAheadLog wal, LogIdentity owner)
      throws IOException {
    String directory = GROUPS + "/g" + group.id();
    if (disk.exists(directory)) {
      throw new IOException(group.name() + " has the id of a group that holds sharded keys");
    }
    Set<Integer> initialVoters = initialVoters(group, wal);
    if (initialVoters.contains(self.id())) {
      // An incarnation is never 0.
      ReplicaRecord record =
          new ReplicaRecord(random.nextLong() | 1, /* rejoining= */ false, HardState.INITIAL);
      ReplicaFile.create(disk, staged(directory), owner, group.id(), record).close();
      wal.create(group.id(), new SnapshotMeta(0, 0, Membership.ofVoters(initialVoters)));
    }
  }

  /**
   * Returns the initial voters of a new group. By default the cluster file lists the same nodes for
   * the new group as for the first sharded ({@code KV}) group. Some of those nodes may have been
   * replaced since, and the new group could then never elect a leader, because its first election
   * needs every voter. So if the two lists are equal, the sharded group's current voters are used.
   */
  private Set<Integer> initialVoters(ClusterConfig.Group group, WriteAheadLog wal) {
    Set<Integer> configured = new TreeSet<>(group.nodes());
    ClusterConfig.Group first = config.groups(GroupKind.KV).getFirst();
    return wal.group(first.id())
        .filter(_ -> configured.equals(Set.copyOf(first.nodes())))
        .map(log -> log.membershipAt(log.lastIndex()).voters())
        .filter(voters -> !voters.isEmpty())
        .orElse(configured);
  }

  private void replaceOldFiles() throws IOException {
    replace(WAL);
    disk.delete(WAL + ".ballast");
    for (String name : disk.list(staged(GROUPS))) {
      String directory = GROUPS + "/" + name;
      disk.createDirectories(directory);
      disk.deleteRecursively(directory + "/snapshots");
      for (String child : disk.list(staged(directory))) {
        replace(directory + "/" + child);
      }
      disk.syncDirectory(directory);
    }
    disk.deleteRecursively(STAGING);
    disk.syncDirectory("");
  }

  private void replace(String path) throws IOException {
    if (disk.exists(staged(path))) {
      disk.deleteRecursively(path);
      disk.rename(staged(path), path);
      // Sync the source directory first. Otherwise a crash could leave the new files under both
      // names, and the retry would delete them as if they were the old files.
      disk.syncDirectory(DiskFiles.parent(staged(path)));
      disk.syncDirectory(DiskFiles.parent(path));
    }
  }

  private static String staged(String path) {
    return STAGING + "/" + path;
  }

  private ServerException migrationFailure(Exception cause) {
    LOG.error("event=migration-failed node={}", self.name(), cause);
    String advice =
        cause instanceof NoSpaceException || DiskFullException.isCauseOf(cause)
            ? "The migration needs as much free space as the folder takes. Make room, and start again."
            : "See docs/operate/upgrade.md, \"If a migration fails\".";
    return new ServerException(
        ServerException.Reason.STORAGE,
        "%s cannot migrate %s from format 1: %s"
            .formatted(self.name(), self.directory(), cause.getMessage()),
        "Keep the folder: its data is as it was. " + advice,
        cause);
  }
}
