package dev.flotilla.backup.plugins;

import dev.flotilla.backup.format.Encryption;
import dev.flotilla.backup.plugin.BackupPlugins;
import dev.flotilla.backup.plugin.S3Settings;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.nio.file.Path;

/** The {@code ServiceLoader} provider of S3 and encryption for the backup commands. */
public final class LibraryPlugins implements BackupPlugins {
  @Override
  public Target s3(S3Settings settings) throws IOException {
    return S3Target.open(settings);
  }

  @Override
  public Encryption encryption(Path keyFile) throws IOException {
    return KeyFile.read(keyFile);
  }

  @Override
  public void createKey(Path keyFile) throws IOException {
    KeyFile.create(keyFile);
  }

  @Override
  public int rotateKey(Path keyFile) throws IOException {
    return KeyFile.rotate(keyFile);
  }
}
