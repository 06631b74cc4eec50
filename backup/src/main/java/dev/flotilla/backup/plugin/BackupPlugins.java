package dev.flotilla.backup.plugin;

import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A service for {@link java.util.ServiceLoader}. The messages of its failures are for operators.
 */
public interface BackupPlugins {
  /** Makes no call yet. */
  Target s3(S3Settings settings) throws IOException;

  Encryption encryption(Path keyFile) throws IOException;

  /** Writes a key file that only its owner can read. Never replaces a file. */
  void createKey(Path keyFile) throws IOException;

  /**
   * Adds a key for new objects to a key file. The earlier keys stay, to read earlier objects.
   *
   * @return how many keys the file has now
   */
  int rotateKey(Path keyFile) throws IOException;
}
