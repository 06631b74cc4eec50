package dev.flotilla.raft.env;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AtomicFileTest {
  @TempDir private Path folder;

  @Test
  void withoutACommitTheOldContentStaysAndNothingElse() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "old");

    try (AtomicFile next = new AtomicFile(file, AtomicFile.PUBLIC)) {
      next.write(new byte[100]);
    }

    assertThat(file).hasContent("old");
    assertThat(folder.toFile().list()).containsExactly("file");
  }

  @Test
  void whatACrashHasLeftGivesTheFileNeitherContentNorPermissions() throws IOException {
    Path file = folder.resolve("file");
    Path left = Files.writeString(folder.resolve("file" + AtomicFile.SUFFIX), "a longer text");
    Files.setPosixFilePermissions(left, PosixFilePermissions.fromString("rw-rw-rw-"));

    AtomicFile.write(file, "new", AtomicFile.PRIVATE);

    assertThat(file).hasContent("new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(folder.toFile().list()).containsExactly("file");
  }
}
