package dev.flotilla.launcher.archive;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Rejects a target that is nested in a directory that another command may delete: a node's data
 * directory, or a generation of another target.
 */
final class TargetNesting {
  /** Opens a directory or S3 prefix, such as an ancestor of the target, for listing. */
  interface Opener {
    Target open(String location) throws IOException;
  }

  private TargetNesting() {}

  static void requireOutsideNodes(Path directory) {
    for (Path path = directory; path != null; path = path.getParent()) {
      if (Files.isRegularFile(path.resolve("IDENTITY"))
          && Files.isRegularFile(path.resolve("LOCK"))) {
        throw CommandFailure.usage(
            "%s is within %s, the folder of a node, and would be deleted with it."
                .formatted(directory, path),
            "Name a folder outside it, and move any backups there.");
      }
    }
  }

  /** Fails if the location is or is in a generation. Lists only directories named like one. */
  static void requireOutsideGenerations(String location, Opener opener) {
    for (String path = location;
        path.contains("/");
        path = path.substring(0, path.lastIndexOf('/'))) {
      String name = path.substring(path.lastIndexOf('/') + 1);
      if (ObjectNames.GENERATION.matcher(name).matches()
          && listDirectories(path, opener).contains("objects")) {
        throw CommandFailure.usage(
            path + " is one generation of a target, and holds no target itself.",
            "Name %s as the target. To read only this generation, add --generation %s."
                .formatted(ShellWords.quote(path.substring(0, path.lastIndexOf('/'))), name));
      }
    }
  }

  /** Returns whether the local directory has generations, and so has been used as a target. */
  static boolean hasGenerations(Path workingDirectory, String name) {
    return name.indexOf(0) < 0
        && listDirectories(name, path -> new DirectoryTarget(workingDirectory.resolve(path)))
            .stream()
            .anyMatch(ObjectNames.GENERATION.asMatchPredicate());
  }

  /** Lists the subdirectories, or none on an I/O error. A later access reports it if it matters. */
  static List<String> listDirectories(String location, Opener opener) {
    try (Target target = opener.open(location)) {
      return target.directories();
    } catch (IOException _) {
      return List.of();
    }
  }
}
