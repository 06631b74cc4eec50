package dev.flotilla.launcher.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.ValueLimits;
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
import dev.flotilla.server.upgrade.NodeFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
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
 * The data directory of {@code flotilla up}: one folder per node, {@code logs}, the cluster file
 * {@value #CONFIG_NAME} and, while the cluster runs, {@code cluster.json}.
 */
public final class DataDirectory {
  public static final String CONFIG_NAME = "flotilla.yaml";

  /** The file of {@link DirectoryLock}. */
  static final String LOCK_NAME = "LOCK";

  /** Lock file for changes to the cluster file, by the launcher or by joining nodes. */
  private static final String CONFIG_LOCK_NAME = CONFIG_NAME + ".lock";

  /** Ends the name of a file that is being written, which a kill may leave behind. */
  private static final String NEXT = ".next";

  /** Long, because several joining nodes may queue for the lock, each in a cold JVM. */
  private static final Duration CONFIG_LOCK_TIMEOUT = Duration.ofMinutes(1);

  /** How long to wait for a stopping launcher to release the directory. */
  public static final Duration LOCK_TIMEOUT = Duration.ofSeconds(5);

  private static final long LOCK_RETRY_MILLIS = 50;

  /** The work folder of a restore. */
  private static final String RESTORE_NAME = "restoring";

  /**
   * What a backup asks of the new cluster.
   *
   * @param clusterId empty if the cluster gets a new name
   * @param keyspaces the names of its groups of the kind {@code mvcc}
   */
  public record Restoring(String clusterId, List<String> keyspaces) {}

  private final Path path;

  public DataDirectory(Path path) {
    this.path = path.toAbsolutePath().normalize();
  }

  public Path path() {
    return path;
  }

  /**
   * Locks the directory against other launchers; creates it when missing. Waits up to the timeout
   * for one that is stopping.
   *
   * @throws CommandFailure naming the process that holds the lock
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

  /** Whether {@code flotilla up} has written this cluster file, so that nodes may enter it. */
  public static boolean maintains(Path file) {
    return file.endsWith(CONFIG_NAME) && Files.exists(file.resolveSibling(CONFIG_LOCK_NAME));
  }

  public Path configFile() {
    return path.resolve(CONFIG_NAME);
  }

  /**
   * The configuration to run with: the stored one with the requested ports, or a new one for a new
   * directory. The caller holds the directory's lock.
   *
   * @throws CommandFailure when the data belongs to a cluster with other groups or members
   */
  public ClusterConfig prepare(LocalLayout layout, Overrides overrides)
      throws IOException, InterruptedException {
    return prepare(layout, false, overrides);
  }

  /**
   * @param secure whether the cluster uses TLS from now on
   */
  public ClusterConfig prepare(LocalLayout layout, boolean secure, Overrides overrides)
      throws IOException, InterruptedException {
    if (!Files.exists(configFile())) {
      requireEmpty();
      FileTree.delete(restoreFolder());
    }
    return update(
        overrides,
        stored -> {
          ClusterConfig wanted =
              stored.isPresent()
                  ? layout.config(path, withoutEarlierValueLimit(withAllGroups(stored.get())))
                  : layout.config(newClusterId(), path);
          stored.ifPresent(before -> requireSameShape(before, wanted));
          return secure && wanted.security().tls() == null ? withTls(wanted) : wanted;
        });
  }

  /**
   * Writes the file of a cluster that waits for a restore, unless an interrupted one has. Call
   * {@link #prepare} next.
   */
  public void prepareRestore(LocalLayout layout, Restoring backup)
      throws IOException, InterruptedException {
    if (!Files.exists(configFile())) {
      requireEmpty();
    }
    PrivateDirectory.create(restoreFolder());
    Files.writeString(restoreMarker(), "");
    update(
        Overrides.none(),
        stored ->
            stored.orElseGet(() ->
                layout.restoring(
                    backup.clusterId().isEmpty() ? newClusterId() : backup.clusterId(),
                    path,
                    backup.keyspaces())));
  }

  public Path restoreFolder() {
    return path.resolve(RESTORE_NAME);
  }

  /** Exists from before the cluster file of a restore is written until all groups serve. */
  public Path restoreMarker() {
    return restoreFolder().resolve("PENDING");
  }

  public boolean isRestoring() {
    return Files.exists(restoreMarker());
  }

  /** Releases before 0.5 wrote their default into the file, where it would undo a raised limit. */
  private static ClusterConfig withoutEarlierValueLimit(ClusterConfig stored) {
    boolean isEarlier =
        formats(stored).stream().anyMatch(format -> format > 0)
            && formats(stored).stream().allMatch(format -> format < Levels.V0_5);
    return isEarlier && stored.tuning().limits().maxValueBytes() == ValueLimits.EARLIER_BYTES
        ? stored.with(stored.tuning().withoutValueLimit())
        : stored;
  }

  /** Only the migration from format 1 founds a group that the file gains. */
  private static ClusterConfig withAllGroups(ClusterConfig stored) {
    return formats(stored).contains(NodeIdentityFile.FORMAT_1)
        ? LocalLayout.withEtcdGroup(stored)
        : stored;
  }

  /** The formats of the nodes' folders; see {@link NodeFolder#formatOf}. */
  public static Set<Integer> formats(ClusterConfig config) {
    return config.nodes().stream()
        .map(node -> NodeFolder.formatOf(config, node))
        .collect(Collectors.toSet());
  }

  /**
   * An earlier {@code flotilla up} rewrites the file before it looks at the folders. So the file
   * itself turns it away, once there is no way back.
   */
  private static String text(ClusterConfig config) {
    // Folders that are new or still to be migrated get the newest format.
    int format =
        formats(config).stream()
            .filter(found -> found >= Levels.V0_1)
            .max(Integer::compare)
            .orElse(Levels.NEWEST);
    return format == Levels.V0_1
        ? ClusterYaml.write(config)
        : ClusterYaml.writeWithFormat(config, format);
  }

  /** Brings the file's {@code format} in line with the nodes' folders, after an upgrade. */
  public void recordFormat() throws IOException, InterruptedException {
    update(Overrides.none(), Optional::orElseThrow);
  }

  /** What {@link #prepare} would return for an empty directory. Writes nothing. */
  public ClusterConfig preview(LocalLayout layout, boolean secure, Overrides overrides) {
    ClusterConfig config = layout.config(newClusterId(), path);
    String text = ClusterYaml.write(secure ? withTls(config) : config);
    return ClusterYaml.parse(CONFIG_NAME, text, path, overrides);
  }

  private ClusterConfig withTls(ClusterConfig config) {
    ClusterConfig.Security before = config.security();
    ClusterConfig.Tls tls = ClusterConfig.Tls.in(path.resolve(ClusterConfig.Tls.DIRECTORY));
    return config.with(new ClusterConfig.Security(before.admin(), before.insecure(), tls));
  }

  /**
   * Records that every group has been bootstrapped. From now on, a node with an empty directory is
   * assumed to have lost its data, and must not bootstrap its groups again.
   */
  public void markBootstrapped() throws IOException, InterruptedException {
    if (stored().filter(ClusterConfig::bootstrap).isPresent()) {
      update(Overrides.none(), stored -> stored.orElseThrow().withBootstrap(false));
    }
  }

  /**
   * The stored configuration; empty when there is none. Overrides are not applied: they hold for
   * one run and must not be written to the file.
   */
  public Optional<ClusterConfig> stored() {
    return Files.exists(configFile())
        ? Optional.of(ClusterYaml.read(configFile(), Overrides.none()))
        : Optional.empty();
  }

  /** See {@link LocalLayout#of}. Also empty for a faulty file, which {@link #prepare} reports. */
  public Optional<LocalLayout> storedLayout() {
    try {
      return stored().flatMap(LocalLayout::of);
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
      String text = text(change.apply(stored()));
      ClusterConfig effective = ClusterYaml.parse(CONFIG_NAME, text, path, overrides);
      replace(configFile(), text);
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

  /** Fails if the flags ask for different KV groups or members than the stored cluster has. */
  private void requireSameShape(ClusterConfig stored, ClusterConfig wanted) {
    String storedShape = describeLayout(stored);
    String wantedShape = describeLayout(wanted);
    if (!storedShape.equals(wantedShape)) {
      throw CommandFailure.badConfiguration(
          "%s holds cluster %s with %s, but the flags ask for %s."
              .formatted(path, stored.clusterId(), storedShape, wantedShape),
          "Start it as it was (%s), choose another --data-dir, or delete the data with --fresh."
              .formatted(shapeFlags(stored)));
    }
  }

  private static String shapeFlags(ClusterConfig stored) {
    int groups = stored.groups(GroupKind.KV).size();
    int members = stored.groups(GroupKind.KV).getFirst().nodes().size();
    return groups == 1 && members == 1
        ? "--single"
        : "--groups %d --nodes-per-group %d%s".formatted(groups, members, nodesFlag(stored));
  }

  /** The {@code --nodes} flag that describes this cluster; empty when groups share no nodes. */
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

  /** Refuses a directory that contains files of other programs. */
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
    Optional<String> name = entryOtherThan(dataOf(stored));
    if (name.isPresent()) {
      throw CommandFailure.badConfiguration(
          "%s holds %s, which is not the cluster's data. Nothing was deleted."
              .formatted(path, name.get()),
          "A new cluster needs an empty directory. Move that away, or choose another --data-dir.");
    }
  }

  /** Locks, requests, logs and empty disks for nodes do not count. */
  private Optional<String> entryOtherThan(List<Path> known) throws IOException {
    for (Path entry : contents(path)) {
      String name = String.valueOf(entry.getFileName());
      if (!known.contains(entry)
          && !name.equals(CONFIG_NAME + NEXT)
          && !List.of(LOCK_NAME, CONFIG_LOCK_NAME, Inbox.NAME, RESTORE_NAME, "logs").contains(name)
          && !(name.matches("n\\d+|" + ClusterConfig.Tls.DIRECTORY) && isEmptyFolder(entry))) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  private static boolean isEmptyFolder(Path entry) throws IOException {
    return Files.isDirectory(entry) && contents(entry).isEmpty();
  }

  private static List<Path> contents(Path folder) throws IOException {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries
          .filter(entry -> !SystemFiles.includes(String.valueOf(entry.getFileName())))
          .toList();
    }
  }

  /** A folder may be a disk of its own, which stays, with the files of its file system. */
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
      if (!isEmptyFolder(data)) {
        throw e;
      }
    }
  }

  private static String newClusterId() {
    return "flotilla-" + HexFormat.of().toHexDigits(new SecureRandom().nextInt());
  }

  /** Writes the file under another name and renames it, so readers never see a partial file. */
  static void replace(Path file, String text) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + NEXT);
    Files.writeString(next, text);
    try (FileChannel channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /**
   * Deletes the cluster's data: only what its own cluster file names. The caller holds the
   * directory's lock.
   *
   * @return whether there was any data
   */
  public boolean clear() throws IOException {
    Optional<ClusterConfig> found = stored();
    if (found.isEmpty()) {
      return false;
    }
    for (Path data : dataOf(found.get())) {
      delete(data);
    }
    return true;
  }

  /** The configuration file is last, so that an interrupted deletion can be repeated. */
  private List<Path> dataOf(ClusterConfig stored) {
    List<Path> data = new ArrayList<>();
    stored.nodes().forEach(node -> data.add(node.directory()));
    ClusterConfig.Tls tls = stored.security().tls();
    if (tls != null) {
      data.add(tls.directory());
    }
    data.removeIf(folder -> !folder.startsWith(path) || folder.equals(path));
    data.addAll(
        List.of(
            stored.logDirectory(), path.resolve(ProcessFile.NAME), restoreFolder(), configFile()));
    return data;
  }
}
