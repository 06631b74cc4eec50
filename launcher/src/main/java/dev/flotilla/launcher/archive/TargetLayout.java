package dev.flotilla.launcher.archive;

import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.storage.FolderTarget;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Refuses a target in a folder whose content another command deletes. */
final class TargetLayout {
  /** Opens a folder or a prefix around the target. */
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

  /** Asks only about those folders of the path that are named like a generation. */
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

  /** Whether a local folder of this name has been a target. */
  static boolean hasGenerations(Path workingFolder, String name) {
    return name.indexOf(0) < 0
        && folders(name, at -> new FolderTarget(workingFolder.resolve(at))).stream()
            .anyMatch(ObjectNames.GENERATION.asMatchPredicate());
  }

  /** Empty if they cannot be listed. If that matters, the command's own calls will say why. */
  static List<String> folders(String location, Opener opener) {
    try (Target target = opener.open(location)) {
      return target.folders();
    } catch (IOException _) {
      return List.of();
    }
  }
}
