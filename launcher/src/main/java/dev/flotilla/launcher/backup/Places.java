package dev.flotilla.launcher.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Compares the places of targets, as far as this machine can. */
final class Places {
  private static final String S3 = "s3://";

  private Places() {}

  /**
   * Whether two places are certainly two targets. Endpoints tell nothing, because a server may have
   * many names. Nor does a folder that is absent or empty here: it may be this one's path on
   * another machine.
   */
  static boolean areTwo(String here, String other) {
    if (other.startsWith(S3)) {
      // A folder may be a mounted bucket.
      return here.startsWith(S3) && !bucketAndPrefix(here).equals(bucketAndPrefix(other));
    }
    try (Stream<Path> content = Files.list(Path.of(other))) {
      return content.findAny().isPresent()
          && (here.startsWith(S3) || !Files.isSameFile(Path.of(here), Path.of(other)));
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }

  private static String bucketAndPrefix(String place) {
    return place.replaceFirst("/?( at https?://\\S+)?( \\([0-9]+\\))?$", "");
  }
}
