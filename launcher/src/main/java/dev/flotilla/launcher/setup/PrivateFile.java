package dev.flotilla.launcher.setup;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import org.jspecify.annotations.Nullable;

/** Replaces a file atomically and durably. Other users cannot read it while it is written. */
final class PrivateFile {
  static final String SECRET = "rw-------";
  static final String PUBLIC = "rw-r--r--";

  private PrivateFile() {}

  static void write(Path file, String text, String permissions) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8), permissions, null);
  }

  /** Writes a file with the given POSIX permissions. A null owner is the current user. */
  static void write(Path file, byte[] content, String permissions, @Nullable UserPrincipal owner)
      throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".next");
    Files.deleteIfExists(temporary);
    Files.createFile(
        temporary, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(SECRET)));
    Files.write(temporary, content, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
    Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString(permissions));
    if (owner != null) {
      Files.setOwner(temporary, owner);
    }
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    try (FileChannel directory = FileChannel.open(file.resolveSibling("."))) {
      directory.force(true);
    }
  }
}
