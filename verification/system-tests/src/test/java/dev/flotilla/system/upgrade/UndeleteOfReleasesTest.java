package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the backups of earlier releases into files, which needs no cluster. */
final class UndeleteOfReleasesTest {
  @TempDir Path temp;

  private final CommandRun run = new CommandRun();

  private int undelete(String... more) {
    Stream<String> always =
        Stream.of(
            "undelete",
            temp + "/target",
            "--work-dir=" + temp + "/work",
            "--file=" + temp + "/undeleted");
    return run.run(Stream.concat(always, Stream.of(more)).toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"})
  void keysGetTheirNewPrefixAndNoFileIsOverwritten(String release) throws IOException {
    var _ = RecordedData.unpack("backup-" + release, temp);
    assertThat(undelete("--prefix=", "--into-prefix=old/")).as(run::err).isEqualTo(ExitCode.DONE);
    assertThat(Files.readAllLines(temp.resolve("undeleted")))
        .filteredOn(line -> line.contains("\"key\":"))
        .isNotEmpty()
        .allMatch(line -> line.contains("\"key\":\"old/"));
    assertThat(temp.resolve("work")).isEmptyDirectory();
    assertThat(undelete("--prefix=")).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("exists already");
  }

  @Test
  void aPrefixWithoutKeysFailsAndLeavesNoFile() throws IOException {
    var _ = RecordedData.unpack("backup-0.5.0", temp);
    assertThat(undelete("--prefix=nothing*")).as(run::err).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(temp).isDirectoryNotContaining("glob:**undeleted*");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--dry-run",
        "--database=16",
        "--prefix=a --into-database=1",
        "--prefix=a --format=rdb"
      })
  void anUnclearChoiceOfKeysIsRefused(String options) {
    assertThat(undelete(options.split(" "))).isEqualTo(ExitCode.USAGE);
  }
}
