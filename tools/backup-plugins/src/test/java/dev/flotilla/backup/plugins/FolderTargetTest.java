package dev.flotilla.backup.plugins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FolderTargetTest extends TargetContract {
  @TempDir Path temp;

  @Override
  Target target() {
    return new DirectoryTarget(temp.resolve("new/backups"));
  }

  @Test
  void onlyAWriteCreatesTheFolderAndOnlyItsOwnerReadsIt() throws IOException {
    target().list("");
    target().delete("g/a");
    assertThat(temp).isEmptyDirectory();
    target().put("g/a", new byte[1]);
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(temp.resolve("new/backups"))))
        .isEqualTo("rwx------");
  }

  @Test
  void aKilledWriteIsListedAndCanBeRepeated() throws IOException {
    target().put("g/a", new byte[1]);
    Files.write(temp.resolve("new/backups/g/b" + DirectoryTarget.TEMP_SUFFIX), new byte[5]);
    assertThat(target().list("g/")).map(Target.ObjectInfo::name).containsExactly("g/a", "g/b.tmp");
    target().put("g/b", new byte[2]);
    assertThat(target().list("g/")).map(Target.ObjectInfo::name).containsExactly("g/a", "g/b");
  }

  /**
   * Such concurrent calls come from the pruning threads, and from the backup service's two tasks
   * that share the spool.
   */
  @Test
  void aDeleteThatEmptiesAFolderFailsNoOtherCall() throws IOException {
    Target target = target();
    try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
      new OrderedExecutor(threads, 4)
          .forEach(
              IntStream.range(0, 400)
                  .mapToObj(number -> "g/log/c" + number % 2 + "/" + number)
                  .toList(),
              name -> {
                target.put(name, new byte[1]);
                target.delete(name);
                return name;
              },
              (_, _) -> {});
    }
    assertThat(temp.resolve("new/backups")).isEmptyDirectory();
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void inAFolderThatAllCanReadOnlyTheOwnerReadsTheObjects() throws IOException {
    Path earlier = Files.createDirectories(temp.resolve("new/backups/g"));
    Files.setPosixFilePermissions(earlier, PosixFilePermissions.fromString("rwxr-xr-x"));
    target().put("g/objects/a", new byte[1]);
    assertThat(mode(earlier)).isEqualTo("rwx------");
    assertThat(mode(earlier.resolve("objects"))).isEqualTo("rwx------");
    assertThat(mode(earlier.resolve("objects/a"))).isEqualTo("rw-------");
  }

  @Test
  void filesThatRootWritesInAUsersFolderBelongToThatUser() throws IOException {
    assumeTrue(Files.getAttribute(temp, "unix:uid").equals(0), "only root can give files away");
    Files.setAttribute(temp, "unix:uid", 4242);
    Files.setAttribute(temp, "unix:gid", 4243);
    target().put("g/objects/a", new byte[1]);
    try (Stream<Path> files = Files.walk(temp)) {
      for (Path file : files.toList()) {
        assertThat(Files.readAttributes(file, "unix:uid,gid"))
            .as("%s", file)
            .isEqualTo(Map.of("uid", 4242, "gid", 4243));
      }
    }
  }

  @Test
  void aFolderThatHasVanishedIsNotMadeAgain() throws IOException {
    Target target = target();
    target.put("g/a", new byte[1]);
    Files.move(temp.resolve("new"), temp.resolve("away"));
    assertThatThrownBy(() -> target.put("g/b", new byte[1])).hasMessageContaining("has vanished");
    assertThatThrownBy(() -> target.list("g/")).hasMessageContaining("has vanished");
    assertThat(temp.resolve("new")).doesNotExist();
    Files.move(temp.resolve("away"), temp.resolve("new"));
    target.put("g/b", new byte[1]);
    assertThat(target.list("g/")).hasSize(2);
  }

  @Test
  void symlinksInTheTargetAreFollowedAndKept() throws IOException {
    Target target = target();
    target.put("g/objects/a", new byte[1]);
    Path link = temp.resolve("new/backups/g/objects");
    Files.createSymbolicLink(link, Files.move(link, temp.resolve("other disk")));
    assertThat(target.list("g/")).containsExactly(new Target.ObjectInfo("g/objects/a", 1));
    target.delete("g/objects/a");
    assertThat(link).isSymbolicLink();
    Files.delete(temp.resolve("other disk"));
    assertThatThrownBy(() -> target.list("g/")).hasMessageContaining("leads nowhere");
  }

  @Test
  void canonicalLocationResolvesSymlinksBeforeTheFolderExists() throws IOException {
    Path link = Files.createSymbolicLink(temp.resolve("link"), temp);
    assertThat(new DirectoryTarget(link.resolve("a/b")).canonicalLocation())
        .isEqualTo(temp.toRealPath().resolve("a/b").toString());
  }

  @Test
  void otherProgramsFilesAreNotListed() throws IOException {
    target().put("g/a", new byte[1]);
    for (String name : List.of("lost+found/1", "g/.DS_Store", "g/._a", "g/@eaDir/a/thumb")) {
      Path file = temp.resolve("new/backups").resolve(name);
      Files.createDirectories(file.getParent());
      Files.createFile(file);
    }
    assertThat(target().list("")).map(Target.ObjectInfo::name).containsExactly("g/a");
    assertThat(target().directories()).containsExactly("g");
  }

  @Test
  void aRegularFileIsRejectedAsATarget() throws IOException {
    Target file = new DirectoryTarget(Files.createFile(temp.resolve("file")));
    assertThatThrownBy(file::directories).hasMessageContaining("not a folder");
  }
}
