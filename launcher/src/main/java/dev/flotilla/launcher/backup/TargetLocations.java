package dev.flotilla.launcher.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Compares the locations of backup targets, as far as that is possible from this machine. */
final class TargetLocations {
  private static final String S3 = "s3://";

  private TargetLocations() {}

  /**
   * Returns whether two locations are certainly different targets. Different S3 endpoints are
   * inconclusive, because a server may have many names. So is a directory {@code other} that is
   * absent or empty here, because it may be another machine's path to the same target.
   */
  static boolean areDistinct(String current, String other) {
    if (other.startsWith(S3)) {
      // A local directory may be a mount of the other location's bucket.
      return current.startsWith(S3) && !bucketAndPrefix(current).equals(bucketAndPrefix(other));
    }
    try (Stream<Path> content = Files.list(Path.of(other))) {
      return content.findAny().isPresent()
          && (current.startsWith(S3) || !Files.isSameFile(Path.of(current), Path.of(other)));
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }

  /** Strips an S3 location's optional endpoint, and the number that tells namesakes apart. */
  private static String bucketAndPrefix(String location) {
    return location.replaceFirst("/?( at https?://\\S+)?( \\([0-9]+\\))?$", "");
  }
}
