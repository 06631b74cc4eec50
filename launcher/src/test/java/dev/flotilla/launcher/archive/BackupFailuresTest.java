package dev.flotilla.launcher.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.format.ArchiveException;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.Test;

final class BackupFailuresTest {
  @Test
  void onlyAFullDiskIsBlamedOnTheWorkFolder() {
    Exception full = new UncheckedIOException(new IOException("No space left on device"));
    assertThat(BackupFailures.ofRebuilding(full, "twice a backup").advice())
        .contains("twice a backup", "--work-dir");
    assertThat(BackupFailures.ofRebuilding(ArchiveException.missing("g/a"), "twice").advice())
        .contains("backup verify")
        .doesNotContain("--work-dir");
  }
}
