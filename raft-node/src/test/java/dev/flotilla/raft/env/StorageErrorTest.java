package dev.flotilla.raft.env;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.SyncFailedException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StorageErrorTest {
  private final AtomicLong pauses = new AtomicLong();
  private final TransientErrors retry = new TransientErrors(pauses::incrementAndGet);

  @ParameterizedTest
  @CsvSource({
    "No space left on device, DISK_FULL, DISK_FULL",
    "Disk quota exceeded, DISK_FULL, DISK_FULL",
    "Too many open files, TRANSIENT, DISK_FAILURE",
    "Too many open files in system, TRANSIENT, DISK_FAILURE",
    "Cannot allocate memory, TRANSIENT, DISK_FAILURE",
    "Interrupted system call, TRANSIENT, DISK_FAILURE",
    "Resource temporarily unavailable, TRANSIENT, DISK_FAILURE",
    "Input/output error, DISK_FAILURE, DISK_FAILURE",
    "Read-only file system, DISK_FAILURE, DISK_FAILURE",
    "Stale file handle, DISK_FAILURE, DISK_FAILURE"
  })
  void eachSystemErrorHasAKind(String text, StorageError ordinarily, StorageError inFsync) {
    assertThat(StorageError.of(new UncheckedIOException(new FileSystemException("f", null, text))))
        .isEqualTo(ordinarily);
    assertThat(StorageError.of(new SyncFailedException(text))).isEqualTo(inFsync);
    assertThat(StorageError.of(new UncheckedIOException(new SyncFailedException(text))))
        .isEqualTo(inFsync);
  }

  @Test
  void aTransientErrorIsRetriedUpToALimit() throws IOException {
    assertThat(retry.call(() -> pauses.get() < 3 ? fail("Too many open files") : "opened"))
        .isEqualTo("opened");

    pauses.set(0);
    assertThatThrownBy(() -> retry.call(() -> fail("Too many open files")))
        .isInstanceOf(IOException.class);
    assertThat(pauses).hasValue(TransientErrors.MAX_ATTEMPTS - 1);
  }

  @Test
  void otherErrorsAreNotRetried() {
    assertThatThrownBy(() -> retry.call(() -> fail("Input/output error")))
        .isInstanceOf(IOException.class);
    assertThat(pauses).hasValue(0);
  }

  private static String fail(String text) throws IOException {
    throw new IOException(text);
  }
}
