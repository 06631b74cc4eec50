package dev.flotilla.backup.plugins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.ParallelWork;
import dev.flotilla.backup.storage.FolderTarget;
import dev.flotilla.backup.storage.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FolderTargetTest extends TargetContract {
  @TempDir Path temp;

  @Override
  Target target() {
    return new FolderTarget(temp.resolve("new/backups"));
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
    Files.write(temp.resolve("new/backups/g/b" + FolderTarget.UNFINISHED), new byte[5]);
    assertThat(target().list("g/")).map(Target.Listed::name).containsExactly("g/a", "g/b.tmp");
    target().put("g/b", new byte[2]);
    assertThat(target().list("g/")).map(Target.Listed::name).containsExactly("g/a", "g/b");
  }

  /** As the threads of pruning do, and the service's two tasks in the spool. */
  @Test
  void aDeleteThatEmptiesAFolderFailsNoOtherCall() throws IOException {
    Target target = target();
    try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
      new ParallelWork(threads, 4)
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

  @Test
  void aFileIsNoTarget() throws IOException {
    Target file = new FolderTarget(Files.createFile(temp.resolve("file")));
    assertThatThrownBy(file::folders).hasMessageContaining("not a folder");
  }
}
