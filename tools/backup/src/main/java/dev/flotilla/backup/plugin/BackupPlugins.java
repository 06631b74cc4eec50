package dev.flotilla.backup.plugin;

import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Provides S3 storage and encryption for backups, and is loaded with {@link
 * java.util.ServiceLoader}. Exception messages are written for operators.
 */
public interface BackupPlugins {
  /** Returns a backup storage location in S3, without contacting the server. */
  Target s3(S3Settings settings) throws IOException;

  Encryption encryption(Path keyFile) throws IOException;

  /** Writes a key file that only its owner can read. Never replaces a file. */
  void createKey(Path keyFile) throws IOException;

  /** Adds a key for new objects, and keeps the earlier keys. Returns the number of keys. */
  int rotateKey(Path keyFile) throws IOException;
}
