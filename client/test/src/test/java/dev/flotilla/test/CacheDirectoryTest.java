package dev.flotilla.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CacheDirectoryTest {
  @TempDir private Path temp;

  @Test
  void aRunDeletesAbandonedFoldersButNotThoseInUse() throws IOException {
    Path outside = Files.writeString(temp.resolve("precious"), "");
    try (CacheDirectory.Run inUse = FakeFiles.cache(temp).newRun()) {
      Path abandoned = Files.createDirectories(temp.resolve("flotilla-test/run-7/data"));
      Files.createSymbolicLink(abandoned.resolve("link"), temp);

      FakeFiles.cache(temp).newRun().close();

      assertThat(FakeFiles.cached(temp, "run-")).containsExactly(inUse.path());
    }
    assertThat(FakeFiles.cached(temp, "run-")).isEmpty();
    assertThat(outside).exists();
  }

  @Test
  void onlyServersThatAreLongUnusedAreDeleted() throws IOException {
    CacheDirectory cache = FakeFiles.cache(temp);
    Path old = cache.server("a");
    Path recent = cache.server("b");
    Path wanted = cache.server("c");
    Files.setLastModifiedTime(old, FileTime.fromMillis(1_000));
    Files.setLastModifiedTime(wanted, FileTime.fromMillis(1_000));

    cache.server("c");

    assertThat(FakeFiles.cached(temp, "server-")).containsExactlyInAnyOrder(recent, wanted);
  }

  @Test
  void aUserWithoutAHomeGetsAPrivateTemporaryFolder() throws IOException {
    Path own = Files.createDirectory(temp.resolve("flotilla-test-ann"));
    Files.setPosixFilePermissions(own, PosixFilePermissions.fromString("rwxrwxrwx"));

    for (Object home : new Object[] {"?", Files.createFile(temp.resolve("file"))}) {
      var properties = Map.of("user.home", home, "user.name", "ann", "java.io.tmpdir", temp);
      Path server = CacheDirectory.find(FakeFiles.properties(properties), Map.of()).server("a");
      assertThat(server).hasParent(own);
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(own)))
        .isEqualTo("rwx------");
  }

  @Test
  void anotherUsersFolderIsRefused() throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can give a folder away");
    Files.setAttribute(Files.createDirectory(temp.resolve("flotilla-test")), "unix:uid", 12345);

    assertThatIOException()
        .isThrownBy(() -> FakeFiles.cache(temp))
        .withMessageContainingAll("another user", "flotilla.test.directory");
  }
}
