package dev.flotilla.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerJarsTest {
  @TempDir private Path temp;

  private ServerJars unpack(Path artifact) throws IOException {
    CacheDirectory cache = FakeFiles.cache(temp);
    try (CacheDirectory.Run run = cache.newRun()) {
      return ServerJars.unpack(artifact, cache, run.path());
    }
  }

  @Test
  void eachBuildIsUnpackedOnceIntoItsOwnFolder() throws IOException {
    ServerJars first = unpack(FakeFiles.artifact(temp, "one"));
    Path jar = first.directory().resolve("a.jar");
    Path sameFile = Files.createLink(temp.resolve("link"), jar);

    assertThat(unpack(FakeFiles.artifact(temp, "one"))).isEqualTo(first);
    assertThat(unpack(FakeFiles.artifact(temp, "two")).directory().resolve("a.jar"))
        .hasContent("two");
    assertThat(Files.isSameFile(jar, sameFile)).isTrue();
    assertThat(first.names()).containsExactly("a.jar", "b.jar");
  }

  @Test
  void deletedAndDamagedJarsComeBackWithTheirTimes() throws IOException {
    Path artifact = FakeFiles.artifact(temp, "one");
    Path folder = unpack(artifact).directory();
    Files.delete(folder.resolve("a.jar"));
    FileTime time = Files.getLastModifiedTime(folder.resolve("b.jar"));
    Files.writeString(folder.resolve("b.jar"), "\0\0\0");

    unpack(artifact);

    assertThat(folder.resolve("a.jar")).hasContent("one");
    assertThat(folder.resolve("b.jar")).hasContent("one");
    assertThat(Files.getLastModifiedTime(folder.resolve("b.jar"))).isEqualTo(time);
  }

  @Test
  void aBuildWithoutTheServerSaysSo() throws IOException {
    Path thin = temp.resolve("thin.jar");
    new ZipOutputStream(Files.newOutputStream(thin)).close();

    assertThatIOException().isThrownBy(() -> unpack(thin)).withMessageContaining("mvn install");
    assertThatIOException().isThrownBy(() -> unpack(temp)).withMessageContaining("mvn install");
  }
}
