package dev.flotilla.launcher.archive;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.storage.FolderTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Rejects a target (a backup storage location) that is nested in a directory that another command
 * may delete: a node's data directory, or a generation of another target. A generation is the
 * subdirectory that holds the backups of one history of a cluster.
 */
final class TargetLayout {
  /** Opens a directory or S3 prefix, such as an ancestor of the target, for listing. */
  interface Opener {
    Target open(String location) throws IOException;
  }

  private TargetLayout() {}

  static void requireOutsideNodes(Path folder) {
    for (Path at = folder; at != null; at = at.getParent()) {
      if (Files.isRegularFile(at.resolve("IDENTITY")) && Files.isRegularFile(at.resolve("LOCK"))) {
        throw CommandFailure.usage(
            "%s is within %s, the folder of a node, and would be deleted with it."
                .formatted(folder, at),
            "Name a folder outside it, and move any backups there.");
      }
    }
  }

  /**
   * Fails if the location is a generation or is inside one. Lists only the directories on the path
   * that are named like a generation.
   */
  static void requireOutsideGenerations(String location, Opener opener) {
    for (String at = location; at.contains("/"); at = at.substring(0, at.lastIndexOf('/'))) {
      String name = at.substring(at.lastIndexOf('/') + 1);
      if (ObjectNames.GENERATION.matcher(name).matches()
          && folders(at, opener).contains("objects")) {
        throw CommandFailure.usage(
            at + " is one generation of a target, and holds no target itself.",
            "Name %s as the target. To read only this generation, add --generation %s."
                .formatted(at.substring(0, at.lastIndexOf('/')), name));
      }
    }
  }

  /**
   * Returns whether the named local directory contains generations, which shows that it has been
   * used as a target.
   */
  static boolean hasGenerations(Path workingFolder, String name) {
    return name.indexOf(0) < 0
        && folders(name, at -> new FolderTarget(workingFolder.resolve(at))).stream()
            .anyMatch(ObjectNames.GENERATION.asMatchPredicate());
  }

  /**
   * Lists the subdirectories of a location, or returns an empty list on an I/O error. If the error
   * matters, the command's later accesses report it.
   */
  static List<String> folders(String location, Opener opener) {
    try (Target target = opener.open(location)) {
      return target.folders();
    } catch (IOException _) {
      return List.of();
    }
  }
}
