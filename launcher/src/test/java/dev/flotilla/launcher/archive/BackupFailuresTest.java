package dev.flotilla.launcher.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.format.ArchiveException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import org.junit.jupiter.api.Test;

final class BackupFailuresTest {
  @Test
  void onlyAFullDiskIsBlamedOnTheWorkFolder() {
    Exception full = new UncheckedIOException(new IOException("No space left on device"));
    assertThat(BackupFailures.ofRebuild(full, "twice a backup").advice())
        .contains("twice a backup", "--work-dir");
    assertThat(BackupFailures.ofRebuild(ArchiveException.missing("g/a"), "twice").advice())
        .contains("backup verify")
        .doesNotContain("--work-dir");
  }

  @Test
  void aDeniedFileIsNamedWithWhatToDo() {
    IOException denied = new AccessDeniedException("/b/g");
    IOException ofTarget =
        new ArchiveException(ArchiveException.Reason.UNAVAILABLE, "cannot list /b", denied);
    assertThat(BackupFailures.of(ofTarget).advice()).contains("/b/g", "owner", "chown");
    assertThat(BackupFailures.ofRebuild(denied, "twice").text()).contains("permission denied");
    assertThat(BackupFailures.of(new IOException("reset")).advice()).isEmpty();
  }
}
