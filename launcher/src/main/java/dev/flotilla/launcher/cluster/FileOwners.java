package dev.flotilla.launcher.cluster;

import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Installations;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Checks the owners of a server's files before the server writes anything. Root may use every
 * user's directory, but leaves files that the directory's own user cannot open afterwards.
 *
 * @param user the name of this process's user
 * @param ownerOf returns the name of a file's owner, or empty if there is no such file
 * @param isUsable tests whether this process may read and write a file
 */
public record FileOwners(
    String user, Function<Path, Optional<String>> ownerOf, Predicate<Path> isUsable) {
  public static final FileOwners SYSTEM =
      new FileOwners(
          System.getProperty("user.name"),
          FileOwners::owner,
          file -> Files.isReadable(file) && Files.isWritable(file));

  private static final String ROOT = "root";
  private static final String LOCK = "LOCK";

  /** What a node uses in its directory. Anything else there, such as lost+found, is ignored. */
  private static final List<String> NODE_FILES =
      List.of(LOCK, "IDENTITY", "LAYOUT", "wal", "groups");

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
    if (ownerOf.apply(directory).isEmpty() && Installations.of(config).usesSystemd()) {
      denied = Optional.ofNullable(directory.getParent()).filter(this::isDenied);
    }
    if (denied.isPresent()) {
      throw deniedError(config, node, denied.get());
    }
  }

  public void checkBalancer(ClusterConfig config) {
    refuseRoot(config, config.logDirectory(), Installation.balancerUnit());
  }

  /** Checks the data directory of {@code flotilla up}. */
  public void checkLocalCluster(Path directory) {
    otherOwner(directory.resolve(LOCK))
        .ifPresent(owner -> {
          throw rootError(directory, owner, asOwner(owner));
        });
  }

  /**
   * Fails if root is about to write among another user's files. The owner of a directory alone says
   * little, because containers run as root in the volumes of other users.
   *
   * @param created a file that the server has created if it has run before
   */
  private void refuseRoot(ClusterConfig config, Path created, String unit) {
    boolean isService = Installations.of(config).usesSystemd();
    Optional<String> owner =
        otherOwner(created)
            .or(() ->
                otherOwner(config.directory())
                    .filter(name -> isService && name.equals(Installation.SERVICE_USER))
                    .filter(_ -> ownerOf.apply(created).isEmpty()));
    if (owner.isPresent()) {
      throw rootError(
          config.directory(),
          owner.get(),
          isService ? "Start the service instead: systemctl start " + unit : asOwner(owner.get()));
    }
  }

  private Optional<String> otherOwner(Path file) {
    return ownerOf.apply(file).filter(owner -> user.equals(ROOT) && !owner.equals(ROOT));
  }

  private static String asOwner(String owner) {
    return "Repeat the command as that user, with sudo -u " + owner + ".";
  }

  private static CommandFailure rootError(Path directory, String owner, String advice) {
    return CommandFailure.badConfiguration(
        "The data in %s belongs to %s, who could not use the files that a run as root leaves."
            .formatted(directory, owner),
        advice);
  }

  private boolean isDenied(Path file) {
    return !isUsable.test(file) && ownerOf.apply(file).isPresent();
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
    boolean isService = Installations.of(config).usesSystemd();
    String start = "systemctl start " + Installation.nodeUnit(node.name());
    // Root's run also leaves logs beside the node's directory.
    Path tree =
        isService && file.startsWith(config.directory()) ? config.directory() : node.directory();
    String repair =
        (owner.equals(user) ? "chmod -R u+rwX " : "chown -R " + user + ": ")
            + Installation.quote(tree.toString());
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
