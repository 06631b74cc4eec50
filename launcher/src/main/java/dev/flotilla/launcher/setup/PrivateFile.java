package dev.flotilla.launcher.setup;

import dev.flotilla.raft.env.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import org.jspecify.annotations.Nullable;

/** Writes a file with exact permissions, whatever the umask, and possibly for another owner. */
final class PrivateFile {
  static final String SECRET = AtomicFile.PRIVATE;
  static final String PUBLIC = AtomicFile.PUBLIC;

  private PrivateFile() {}

  static void write(Path file, String text, String permissions) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8), permissions, null);
  }

  /** Writes a file with the given POSIX permissions. A null owner is the current user. */
  static void write(Path file, byte[] content, String permissions, @Nullable UserPrincipal owner)
      throws IOException {
    try (AtomicFile next = new AtomicFile(file, SECRET)) {
      next.write(content);
      Files.setPosixFilePermissions(next.temporary(), PosixFilePermissions.fromString(permissions));
      if (owner != null) {
        Files.setOwner(next.temporary(), owner);
      }
      next.commit();
    }
  }
}
