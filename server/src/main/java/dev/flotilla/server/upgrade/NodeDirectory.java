package dev.flotilla.server.upgrade;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityException;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.env.NodeLevel;
import dev.flotilla.raft.env.RandomStreams;
import dev.flotilla.raft.log.ForeignLogException;
import dev.flotilla.raft.log.LogDamagedException;
import dev.flotilla.raft.log.ReplicaDamagedException;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.LayoutFile;
import dev.flotilla.server.upgrade.format1.Format1Migration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's opened data directory, in a format that this release supports. The {@code level} has its
 * format and the feature level, which both use the numbers in {@link Levels}.
 *
 * @param isMigrated whether the data comes from format 1, which had no group {@code meta}
 */
public record NodeDirectory(long incarnation, NodeLevel level, boolean isMigrated) {
  /** An empty file that records {@link #isMigrated}, which the raised format no longer shows. */
  private static final String MIGRATED = "MIGRATED";

  private static final Logger LOG = LoggerFactory.getLogger(NodeDirectory.class);

  /**
   * Opens, upgrades or creates the data directory. The caller must hold the directory's lock.
   *
   * <p>A new cluster's directory gets the newest format. A node that joins an existing cluster
   * starts with the previous release's format, until it learns the feature level. That cluster may
   * be in the middle of an upgrade, and the older release must be able to read the directory if the
   * upgrade is rolled back.
   *
   * @throws ServerException if the directory cannot be used, or a peer serves at too low a level
   */
  public static NodeDirectory open(
      ClusterConfig config,
      ClusterConfig.Node self,
      NioDisk disk,
      Network network,
      RandomStreams random,
      RocksDbResources engines) {
    try {
      if (NodeIdentityFile.find(disk, config.clusterId(), self.id())
          .filter(found -> found.level() >= Levels.MINIMUM)
          .isEmpty()) {
        OldPeers.requireNone(config, self, network);
      }
      new Format1Migration(
              config,
              self,
              disk,
              directory -> new RocksDbEngine(disk.root(), directory, engines),
              random.stream("migration"))
          .run();
      Optional<NodeIdentityFile> stored =
          NodeIdentityFile.find(disk, config.clusterId(), self.id());
      if (stored.isPresent() && stored.get().level() < Levels.MINIMUM) {
        raiseToMinimum(disk, stored.get(), self);
      }
      NodeIdentityFile identity =
          NodeIdentityFile.openOrCreate(
              disk,
              config.clusterId(),
              self.id(),
              random.stream("incarnation"),
              NodeRecovery.DATA_DIRECTORIES,
              config.bootstrap() ? Levels.NEWEST : Levels.MINIMUM);
      return new NodeDirectory(
          identity.identity().incarnation(), NodeLevel.of(disk, identity), disk.exists(MIGRATED));
    } catch (IOException e) {
      throw startupFailure(self, e);
    }
  }

  /** No data is converted. From now on, the handshake keeps out peers that lack the level. */
  private static void raiseToMinimum(
      NioDisk disk, NodeIdentityFile identity, ClusterConfig.Node self) throws IOException {
    if (identity.format() == Format1Migration.MIGRATED_FORMAT && !disk.exists(LayoutFile.NAME)) {
      DiskFiles.writeAtomically(disk, MIGRATED, ByteBuffer.allocate(0));
      disk.syncDirectory("");
    }
    LOG.info(
        "event=level-raised node={} from={} to={}", self.name(), identity.level(), Levels.MINIMUM);
    identity.raise(Levels.MINIMUM, Levels.MINIMUM);
  }

  /**
   * Returns the format of a node's data directory, or 0 if the directory is missing, uninitialized,
   * or would be rejected at startup.
   */
  public static int formatOf(ClusterConfig config, ClusterConfig.Node node) {
    try {
      return Files.isDirectory(node.directory())
          ? NodeIdentityFile.find(new NioDisk(node.directory()), config.clusterId(), node.id())
              .map(NodeIdentityFile::format)
              .orElse(0)
          : 0;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Persists the cluster's feature level. Must be called before using any of its features. */
  public void recordFeatureLevel(int clusterLevel) {
    try {
      level.raiseLevel(clusterLevel);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Logs and returns the error for an unusable data directory. The error's advice is safe to follow
   * even on all nodes at the same time.
   */
  public static ServerException startupFailure(ClusterConfig.Node self, Exception cause) {
    LOG.error("event=node-refused node={}", self.name(), cause);
    return new ServerException(
        isDenied(cause) ? ServerException.Reason.CONFIGURATION : ServerException.Reason.STORAGE,
        self.name() + " does not start: " + Failures.describe(cause),
        advice(self, cause),
        cause);
  }

  /** RocksDB and {@code java.io} report a denied access only in their messages. */
  private static boolean isDenied(Exception failure) {
    return Failures.deniedFile(failure).isPresent() || mentions(failure, "Permission denied");
  }

  private static boolean mentions(Exception failure, String text) {
    return Failures.causes(failure)
        .anyMatch(cause -> String.valueOf(cause.getMessage()).contains(text));
  }

  private static String advice(ClusterConfig.Node self, Exception cause) {
    if (isDenied(cause)) {
      return "Give the node its files, as root on this machine: "
          + Installation.chown(Failures.processUser(), self.directory());
    }
    if (mentions(cause, "Too many open files")) {
      return "Raise the limit on open files to 65536, with ulimit -n or LimitNOFILE.";
    }
    if (mentions(cause, "Read-only file system")) {
      return "Mount %s writable. After a disk error the kernel makes it read-only, so see the machine's log."
          .formatted(self.directory());
    }
    if (cause instanceof NodeIdentityException identityError) {
      return switch (identityError.problem()) {
        case FORMAT ->
            "Keep %s as it is, and start the version of Flotilla that wrote it."
                .formatted(self.directory());
        case OWNER ->
            ("Keep %s as it is: it holds that node's data. Correct the cluster's name, the node's"
                    + " id or its directory in the cluster file, or mount the right disk.")
                .formatted(self.directory());
        case DAMAGE -> adviceOnDamage(self);
      };
    }
    if (cause instanceof LogDamagedException
        || cause instanceof ReplicaDamagedException
        || cause instanceof ForeignLogException) {
      return adviceOnDamage(self);
    }
    return DiskFullException.isCauseOf(cause)
        ? "There is no room left in %s. Make room without deleting anything in it, and start again."
            .formatted(self.directory())
        : "The disk under " + self.directory() + " failed. Look at the machine's log.";
  }

  private static String adviceOnDamage(ClusterConfig.Node self) {
    return ("Its folder %s cannot be trusted. Only if flotilla status shows a leader on another"
            + " node for every group of %s: move the folder away and start %s again, and it rejoins"
            + " its groups by itself. Otherwise keep the folder: it may hold the last copy.")
        .formatted(self.directory(), self.name(), self.name());
  }
}
