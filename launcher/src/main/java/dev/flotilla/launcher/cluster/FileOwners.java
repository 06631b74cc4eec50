package dev.flotilla.launcher.cluster;

import dev.flotilla.common.text.Failures;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Installations;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the owners of a server's files before the server writes anything. Root may use every
 * user's directory, but leaves files that the directory's own user cannot open afterwards.
 *
 * @param user the name of this process's user
 * @param ownerOf returns the name of a file's owner, or empty if there is no such file
 * @param ownerOfNewFile returns the owner that a file gets if this process creates it in a
 *     directory
 * @param isPermitted tests whether this process may use a file in the given way
 */
public record FileOwners(
    String user,
    Function<Path, Optional<String>> ownerOf,
    Function<Path, Optional<String>> ownerOfNewFile,
    BiPredicate<Path, AccessMode> isPermitted) {
  public static final FileOwners SYSTEM =
      new FileOwners(
          Failures.processUser(),
          FileOwners::owner,
          FileOwners::probeOwner,
          (file, mode) ->
              mode == AccessMode.READ ? Files.isReadable(file) : Files.isWritable(file));

  private static final String ROOT = "root";
  private static final String LOCK = "LOCK";

  /** What a node uses in its directory. Anything else there, such as lost+found, is ignored. */
  private static final List<String> NODE_FILES =
      List.of(LOCK, "IDENTITY", "LAYOUT", "wal", "groups");

  /** The files that a node replaces or deletes, but never changes. */
  private static final Pattern IMMUTABLE = Pattern.compile("IDENTITY|LAYOUT|.*\\.(sst|blob)");

  /** Where the package and the manual install the services. */
  private static final List<Path> UNIT_DIRECTORIES =
      List.of(Path.of("/usr/lib/systemd/system"), Path.of("/etc/systemd/system"));

  private static Optional<String> probeOwner(Path directory) {
    try {
      Path probe = Files.createTempFile(directory, "owner", ".tmp");
      Optional<String> owner = owner(probe);
      Files.delete(probe);
      return owner;
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static Optional<String> owner(Path file) {
    try {
      return Optional.of(Files.getOwner(file).getName());
    } catch (IOException | UnsupportedOperationException e) {
      return Optional.empty();
    }
  }

  public void checkNode(ClusterConfig config, ClusterConfig.Node node) throws IOException {
    Path directory = node.directory();
    String unit = Installation.nodeUnit(node.name());
    refuseRoot(config, directory.resolve(LOCK), unit);
    Optional<Path> denied = Optional.of(directory).filter(this::isDenied);
    for (String name : NODE_FILES) {
      denied = denied.isPresent() ? denied : findDenied(directory.resolve(name));
    }
    if (ownerOf.apply(directory).isEmpty() && isService(config)) {
      denied = Optional.ofNullable(directory.getParent()).filter(this::isDenied);
    }
    if (denied.isPresent()) {
      throw deniedError(config, node, denied.get());
    }
  }

  public void checkBalancer(ClusterConfig config, String logName) {
    refuseRoot(
        config, config.logDirectory().resolve(logName + ".log"), Installation.balancerUnit());
  }

  /** Checks the data directory of {@code flotilla up}. */
  public void checkLocalCluster(Path directory) {
    otherOwner(directory.resolve(LOCK), directory)
        .ifPresent(owner -> {
          throw rootError(directory, owner, asOwner(owner, directory));
        });
  }

  /**
   * Fails if root is about to write among another user's files. The owner of a directory alone says
   * little, because containers run as root in the volumes of other users.
   *
   * @param created a file that the server has created if it has run before
   */
  private void refuseRoot(ClusterConfig config, Path created, String unit) {
    boolean isService = isService(config);
    Path directory = created.resolveSibling("");
    Optional<String> owner =
        isService && ownerOf.apply(created).isEmpty()
            ? otherOwner(config.directory(), config.directory())
                .filter(Installation.SERVICE_USER::equals)
            : otherOwner(created, directory);
    if (owner.isPresent()) {
      throw rootError(
          config.directory(),
          owner.get(),
          isService
              ? "Start the service instead: systemctl start " + unit
              : asOwner(owner.get(), directory));
    }
  }

  /** The container image has the package's user and directories too, but no services. */
  private boolean isService(ClusterConfig config) {
    return Installations.of(config).usesSystemd()
        && UNIT_DIRECTORIES.stream()
            .flatMap(units ->
                Stream.of(Installation.nodeUnit(""), Installation.balancerUnit())
                    .map(unit -> units.resolve(unit + ".service")))
            .anyMatch(unit -> ownerOf.apply(unit).isPresent());
  }

  /**
   * Returns the file's owner, if this process is root and its new files in the directory would get
   * another. NFS with {@code root_squash} and shared folders give root's own files to another user.
   */
  private Optional<String> otherOwner(Path file, Path directory) {
    return ownerOf
        .apply(file)
        .filter(owner -> user.equals(ROOT) && !owner.equals(ROOT))
        .filter(owner -> !ownerOfNewFile.apply(directory).equals(Optional.of(owner)));
  }

  private static String asOwner(String owner, Path directory) {
    return "Repeat the command as that user, with sudo -u %s. Or, to use root from now on: %s"
        .formatted(ShellWords.quote(owner), Installation.chown(ROOT, directory));
  }

  private static CommandFailure rootError(Path directory, String owner, String advice) {
    return CommandFailure.badConfiguration(
        "The data in %s belongs to %s, who could not use the files that a run as root leaves."
            .formatted(directory, owner),
        advice);
  }

  private boolean isDenied(Path file) {
    boolean isUsable =
        isPermitted.test(file, AccessMode.READ)
            && (IMMUTABLE.matcher(String.valueOf(file.getFileName())).matches()
                || isPermitted.test(file, AccessMode.WRITE));
    return !isUsable && ownerOf.apply(file).isPresent();
  }

  private Optional<Path> findDenied(Path file) throws IOException {
    if (isDenied(file)) {
      return Optional.of(file);
    }
    if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
      try (DirectoryStream<Path> children = Files.newDirectoryStream(file)) {
        for (Path child : children) {
          Optional<Path> denied = findDenied(child);
          if (denied.isPresent()) {
            return denied;
          }
        }
      }
    }
    return Optional.empty();
  }

  private CommandFailure deniedError(ClusterConfig config, ClusterConfig.Node node, Path file) {
    String owner = ownerOf.apply(file).orElse("another user");
    boolean isService = isService(config);
    String start = "systemctl start " + Installation.nodeUnit(node.name());
    // Root's run also leaves logs beside the node's directory.
    Path tree =
        isService && file.startsWith(config.directory()) ? config.directory() : node.directory();
    String repair =
        owner.equals(user)
            ? "chmod -R u+rwX " + ShellWords.quote(tree.toString())
            : Installation.chown(user, tree);
    String advice;
    if (!isService) {
      advice =
          (owner.equals(user) ? "" : "Run the command as " + owner + ". Or, as root: ") + repair;
    } else if (user.equals(Installation.SERVICE_USER)) {
      advice = "As root on this machine: " + repair + " && " + start;
    } else {
      advice = "Start the service instead: sudo " + start;
    }
    return CommandFailure.badConfiguration(
        "%s does not start: permission denied for %s, which belongs to %s. The node runs as %s."
            .formatted(node.name(), file, owner, user),
        advice);
  }
}
