package dev.flotilla.launcher.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.raft.env.AtomicFile;
import dev.flotilla.raft.env.DirectoryInUseException;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.raft.env.SystemFiles;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.ConfigException;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.PrivateDirectory;
import dev.flotilla.server.upgrade.NodeDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The data directory of a local cluster, which is managed by the launcher (the {@code flotilla up}
 * process). It contains one subdirectory per node, {@code logs}, the cluster file {@value
 * #CONFIG_NAME} and, while the cluster runs, the {@link ProcessFile}.
 */
public final class DataDirectory {
  /** The last format whose release wrote the default value size limit into the file. */
  private static final int LAST_FORMAT_WITH_LIMIT = 5;

  public static final String CONFIG_NAME = "flotilla.yaml";

  static final String LOCK_NAME = "LOCK";

  /** The lock file that serializes changes to the cluster file by launcher and joining nodes. */
  private static final String CONFIG_LOCK_NAME = CONFIG_NAME + ".lock";

  /** The suffix of a file that is still being written, which a killed process may leave. */

  /** Several joining nodes may queue for the cluster file's lock, each in a cold JVM. */
  private static final Duration CONFIG_LOCK_TIMEOUT = Duration.ofMinutes(1);

  /** How long to wait for a stopping launcher to release the directory. */
  public static final Duration LOCK_TIMEOUT = Duration.ofSeconds(5);

  private static final long LOCK_RETRY_MILLIS = 50;

  /** The name of the subdirectory for the temporary files of a restore. */
  private static final String RESTORE_NAME = "restoring";

  /**
   * The properties that a new cluster takes from the backup that it is restored from.
   *
   * @param clusterId the cluster's id, or empty to generate a new one
   * @param keyspaces the names of the etcd-compatible groups (kind {@code mvcc})
   */
  public record RestoreSpec(String clusterId, List<String> keyspaces) {}

  private final Path path;

  public DataDirectory(Path path) {
    this.path = path.toAbsolutePath().normalize();
  }

  public Path path() {
    return path;
  }

  /**
   * Locks the directory against other launchers, creating the directory if necessary. Waits up to
   * the timeout for a launcher that is stopping.
   *
   * @throws CommandFailure if another process still holds the lock; the message names the process
   */
  public DirectoryLock lock(Duration timeout) throws IOException, InterruptedException {
    PrivateDirectory.create(path);
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        return DirectoryLock.acquire(path);
      } catch (DirectoryInUseException e) {
        if (System.nanoTime() - deadline >= 0) {
          throw CommandFailure.failed(
              "The data directory %s is in use by another flotilla (pid %s)."
                  .formatted(path, e.holderPid()),
              "Stop that one (Ctrl-C in its terminal), or choose another --data-dir.",
              e);
        }
        Thread.sleep(LOCK_RETRY_MILLIS);
      }
    }
  }

  /** Returns whether {@code flotilla up} wrote the file, so that joining nodes may change it. */
  public static boolean isManaged(Path file) {
    return file.endsWith(CONFIG_NAME) && Files.exists(file.resolveSibling(CONFIG_LOCK_NAME));
  }

  public Path configFile() {
    return path.resolve(CONFIG_NAME);
  }

  /**
   * Writes and returns the configuration to run with: the stored configuration with the requested
   * ports, or a new configuration for a new directory. The caller must hold the directory's lock.
   *
   * @throws CommandFailure if the data belongs to a cluster with other groups or members
   */
  public ClusterConfig prepare(LocalLayout layout, Overrides overrides)
      throws IOException, InterruptedException {
    return prepare(layout, /* secure= */ false, overrides);
  }

  /** With {@code secure}, also enables TLS for this and all later runs. */
  public ClusterConfig prepare(LocalLayout layout, boolean secure, Overrides overrides)
      throws IOException, InterruptedException {
    if (!Files.exists(configFile())) {
      requireEmpty();
      FileTree.delete(restoreDirectory());
    }
    return update(
        overrides,
        stored -> {
          ClusterConfig requested =
              stored.isPresent()
                  ? layout.config(path, withoutLegacyValueLimit(withMigratedGroups(stored.get())))
                  : layout.config(newClusterId(), path);
          stored.ifPresent(before -> requireSameTopology(before, requested));
          return secure && requested.security().tls() == null ? withTls(requested) : requested;
        });
  }

  /**
   * Marks a restore as pending and writes the new cluster's file, unless an interrupted restore has
   * already written that file. The caller must call {@link #prepare} next.
   */
  public void prepareRestore(LocalLayout layout, RestoreSpec backup)
      throws IOException, InterruptedException {
    if (!Files.exists(configFile())) {
      requireEmpty();
    }
    PrivateDirectory.create(restoreDirectory());
    Files.writeString(restoreMarker(), "");
    update(
        Overrides.none(),
        stored ->
            stored.orElseGet(() ->
                layout.configForRestore(
                    backup.clusterId().isEmpty() ? newClusterId() : backup.clusterId(),
                    path,
                    backup.keyspaces())));
  }

  public Path restoreDirectory() {
    return path.resolve(RESTORE_NAME);
  }

  /**
   * Returns the marker file of a pending restore. The marker is created before the cluster file,
   * and deleted when all groups are available.
   */
  public Path restoreMarker() {
    return restoreDirectory().resolve("PENDING");
  }

  public boolean isRestoring() {
    return Files.exists(restoreMarker());
  }

  /**
   * Removes the default value size limit that releases before 0.5 wrote into the file, because the
   * setting would override a limit that is raised later.
   */
  private static ClusterConfig withoutLegacyValueLimit(ClusterConfig stored) {
    boolean isLegacy =
        formats(stored).stream().anyMatch(format -> format > 0)
            && formats(stored).stream().allMatch(format -> format <= LAST_FORMAT_WITH_LIMIT);
    return isLegacy && stored.tuning().limits().maxValueBytes() == ValueLimits.LEGACY_MAX_BYTES
        ? stored.with(stored.tuning().withoutValueLimit())
        : stored;
  }

  /**
   * Adds the group that serves the etcd API if a node still has the oldest on-disk format, 1, which
   * had no such group. The group must be added before the node starts: a node bootstraps a group
   * that is new in the file only while it converts that format at startup.
   */
  private static ClusterConfig withMigratedGroups(ClusterConfig stored) {
    return formats(stored).contains(NodeIdentityFile.FORMAT_1)
        ? LocalLayout.withEtcdGroup(stored)
        : stored;
  }

  /**
   * Returns the formats ({@link Levels}) of the nodes' directories, with 0 for a missing,
   * uninitialized or invalid directory.
   */
  public static Set<Integer> formats(ClusterConfig config) {
    return config.nodes().stream()
        .map(node -> NodeDirectory.formatOf(config, node))
        .collect(Collectors.toSet());
  }

  /**
   * Serializes the configuration with the nodes' format version, which makes releases that cannot
   * read this format reject the file. An older {@code flotilla up} would otherwise rewrite the file
   * before it notices that the nodes' directories are too new.
   */
  private static String toYaml(ClusterConfig config) {
    // Node directories that are new or not yet migrated will get the newest format.
    int format =
        formats(config).stream()
            .filter(found -> found >= Levels.FIRST)
            .max(Integer::compare)
            .orElse(Levels.NEWEST);
    return format == Levels.FIRST
        ? ClusterYaml.write(config)
        : ClusterYaml.writeWithFormat(config, format);
  }

  /** Updates the cluster file's {@code format} to that of the nodes after an upgrade. */
  public void updateFormatVersion() throws IOException, InterruptedException {
    update(Overrides.none(), Optional::orElseThrow);
  }

  /** Returns what {@link #prepare} would create for an empty directory, and writes nothing. */
  public ClusterConfig preview(LocalLayout layout, boolean secure, Overrides overrides) {
    ClusterConfig config = layout.config(newClusterId(), path);
    String text = ClusterYaml.write(secure ? withTls(config) : config);
    return ClusterYaml.parse(CONFIG_NAME, text, path, overrides);
  }

  private ClusterConfig withTls(ClusterConfig config) {
    ClusterConfig.Security before = config.security();
    ClusterConfig.Tls tls =
        ClusterConfig.Tls.inDirectory(path.resolve(ClusterConfig.Tls.DIRECTORY));
    return config.with(
        new ClusterConfig.Security(before.admin(), before.insecure(), tls, before.secretFile()));
  }

  /**
   * Records that every group has been bootstrapped. From now on, a node with an empty directory is
   * assumed to have lost its data, and must not bootstrap its groups again.
   */
  public void markBootstrapped() throws IOException, InterruptedException {
    if (storedConfig().filter(ClusterConfig::bootstrap).isPresent()) {
      update(Overrides.none(), stored -> stored.orElseThrow().withBootstrap(/* isNew= */ false));
    }
  }

  /**
   * Returns the stored configuration, or empty if there is none. Command-line and environment
   * overrides are not applied, because they apply to one run and must not be written to the file.
   */
  public Optional<ClusterConfig> storedConfig() {
    return Files.exists(configFile())
        ? Optional.of(ClusterYaml.read(configFile(), Overrides.none()))
        : Optional.empty();
  }

  /**
   * Returns the stored cluster's layout, or empty if the cluster file is missing or invalid. {@link
   * #prepare} reports an invalid file.
   */
  public Optional<LocalLayout> storedLayout() {
    try {
      return storedConfig().flatMap(LocalLayout::of);
    } catch (ConfigException e) {
      return Optional.empty();
    }
  }

  /** Changes the cluster file under its lock. Returns the result with overrides applied. */
  ClusterConfig update(Overrides overrides, Function<Optional<ClusterConfig>, ClusterConfig> change)
      throws IOException, InterruptedException {
    try (FileChannel lock =
        FileChannel.open(
            path.resolve(CONFIG_LOCK_NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (!Poller.SYSTEM.until(() -> tryLock(lock), CONFIG_LOCK_TIMEOUT, LOCK_RETRY_MILLIS)) {
        throw CommandFailure.failed(
            "Another command has been changing " + path + " for too long.",
            "Look for a flotilla command that hangs.");
      }
      String text = toYaml(change.apply(storedConfig()));
      ClusterConfig effective = ClusterYaml.parse(CONFIG_NAME, text, path, overrides);
      AtomicFile.write(configFile(), text, AtomicFile.PUBLIC);
      try (FileChannel directory = FileChannel.open(path, StandardOpenOption.READ)) {
        directory.force(true);
      }
      return effective;
    }
  }

  private static boolean tryLock(FileChannel channel) {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException heldInThisProcess) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Fails if the flags ask for other {@code KV} groups or members than the cluster has. */
  private void requireSameTopology(ClusterConfig stored, ClusterConfig requested) {
    String storedTopology = describeLayout(stored);
    String requestedTopology = describeLayout(requested);
    if (!storedTopology.equals(requestedTopology)) {
      throw CommandFailure.badConfiguration(
          "%s holds cluster %s with %s, but the flags ask for %s."
              .formatted(path, stored.clusterId(), storedTopology, requestedTopology),
          "Start it as it was (%s), choose another --data-dir, or delete the data with --fresh."
              .formatted(topologyFlags(stored)));
    }
  }

  private static String topologyFlags(ClusterConfig stored) {
    int groups = stored.groups(GroupKind.KV).size();
    int members = stored.groups(GroupKind.KV).getFirst().nodes().size();
    return groups == 1 && members == 1
        ? "--single"
        : "--groups %d --nodes-per-group %d%s".formatted(groups, members, nodesFlag(stored));
  }

  /** Returns the cluster's {@code --nodes} flag, which is empty if the groups share no nodes. */
  private static String nodesFlag(ClusterConfig stored) {
    List<Integer> replicaNodes =
        stored.groups(GroupKind.KV).stream().flatMap(group -> group.nodes().stream()).toList();
    long nodes = replicaNodes.stream().distinct().count();
    return nodes == replicaNodes.size() ? "" : " --nodes " + nodes;
  }

  private static String describeLayout(ClusterConfig config) {
    return config.groups(GroupKind.KV).stream()
        .map(group -> group.name() + " = " + members(config, group))
        .collect(Collectors.joining(", "));
  }

  private static String members(ClusterConfig config, Group group) {
    return group.nodes().stream().map(config::nodeName).collect(Collectors.joining(" "));
  }

  /** Fails if the directory contains files of other programs. */
  private void requireEmpty() throws IOException {
    Optional<String> name = entryOtherThan(List.of());
    if (name.isPresent()) {
      throw CommandFailure.badConfiguration(
          "%s is not empty (it holds %s) and has no %s in it."
              .formatted(path, name.get(), CONFIG_NAME),
          "Choose another --data-dir.");
    }
  }

  /** Fails if the directory holds anything besides this cluster's data, locks and logs. */
  public void requireOnlyDataOf(ClusterConfig stored) throws IOException {
    Optional<String> name = entryOtherThan(dataPaths(stored));
    if (name.isPresent()) {
      throw CommandFailure.badConfiguration(
          "%s holds %s, which is not the cluster's data. Nothing was deleted."
              .formatted(path, name.get()),
          "A new cluster needs an empty directory. Move that away, or choose another --data-dir.");
    }
  }

  /**
   * Returns the name of an unexpected entry, if any. Ignores the {@code known} paths, locks,
   * temporary files, the inbox, logs, and empty node or TLS directories, which may be mount points.
   */
  private Optional<String> entryOtherThan(List<Path> known) throws IOException {
    for (Path entry : contents(path)) {
      String name = String.valueOf(entry.getFileName());
      if (!known.contains(entry)
          && !name.equals(CONFIG_NAME + AtomicFile.SUFFIX)
          && !name.equals(ClusterSecret.FILE_NAME)
          && !List.of(
                  LOCK_NAME, CONFIG_LOCK_NAME, SupervisorInbox.DIRECTORY_NAME, RESTORE_NAME, "logs")
              .contains(name)
          && !(name.matches("n\\d+|" + ClusterConfig.Tls.DIRECTORY) && isEmptyDirectory(entry))) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  private static boolean isEmptyDirectory(Path entry) throws IOException {
    return Files.isDirectory(entry) && contents(entry).isEmpty();
  }

  private static List<Path> contents(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(entry -> !SystemFiles.isSystemFile(String.valueOf(entry.getFileName())))
          .toList();
    }
  }

  /** Deletes a file or a tree. A mount point and entries such as {@code lost+found} remain. */
  private static void delete(Path data) throws IOException {
    if (!Files.isDirectory(data, LinkOption.NOFOLLOW_LINKS)) {
      Files.deleteIfExists(data);
      return;
    }
    for (Path entry : contents(data)) {
      FileTree.delete(entry);
    }
    try {
      Files.delete(data);
    } catch (FileSystemException e) {
      if (!isEmptyDirectory(data)) {
        throw e;
      }
    }
  }

  private static String newClusterId() {
    return "flotilla-" + HexFormat.of().toHexDigits(new SecureRandom().nextInt());
  }

  /**
   * Deletes the cluster's data, limited to the paths that follow from the cluster file, and returns
   * whether there was any. The caller must hold the directory's lock.
   */
  public boolean clear() throws IOException {
    Optional<ClusterConfig> found = storedConfig();
    if (found.isEmpty()) {
      return false;
    }
    for (Path data : dataPaths(found.get())) {
      delete(data);
    }
    return true;
  }

  /**
   * Returns the paths of the cluster's data in deletion order. The cluster file comes last, so that
   * an interrupted deletion can be repeated.
   */
  private List<Path> dataPaths(ClusterConfig stored) {
    List<Path> data = new ArrayList<>();
    stored.nodes().forEach(node -> data.add(node.directory()));
    ClusterConfig.Tls tls = stored.security().tls();
    if (tls != null) {
      data.add(tls.directory());
    }
    data.removeIf(directory -> !directory.startsWith(path) || directory.equals(path));
    data.addAll(
        List.of(
            stored.logDirectory(),
            path.resolve(ClusterSecret.FILE_NAME),
            path.resolve(ProcessFile.NAME),
            restoreDirectory(),
            configFile()));
    return data;
  }
}
