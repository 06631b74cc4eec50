package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.env.StorageError;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

final class RocksDbErrorsTest {
  @ParameterizedTest
  @CsvSource({
    "Incomplete, None, Write stall, STALL",
    "TryAgain, None, Writes have been stopped, STALL",
    "Busy, None, Recovery in progress, STALL",
    "Incomplete, None, IO error: No space left on device: While appending, DISK_FULL",
    "IOError, NoSpace, While appending to file, DISK_FULL",
    "IOError, None, While appending to file: 7.sst: Disk quota exceeded, DISK_FULL",
    "IOError, None, While open a file for appending: 7.sst: Too many open files, TRANSIENT",
    "Corruption, None, Cannot access 7.sst: IO error: Cannot allocate memory, TRANSIENT",
    "TimedOut, None, '', TRANSIENT",
    "Aborted, None, '', TRANSIENT",
    "ShutdownInProgress, None, stalled writes, TRANSIENT",
    "Corruption, None, block checksum mismatch, DAMAGE",
    "IOError, Undefined, While opening 7.sst: No such file or directory, DAMAGE",
    "InvalidArgument, None, CURRENT: does not exist (create_if_missing is false), DAMAGE",
    "IOError, None, While fdatasync: 7.sst: Input/output error, DISK_FAILURE",
    "IOError, None, While fdatasync: MANIFEST-5: Cannot allocate memory, DISK_FAILURE",
    "IOError, StaleFile, '', DISK_FAILURE",
    "NotSupported, None, '', DISK_FAILURE"
  })
  void eachStatusHasAKind(Status.Code code, Status.SubCode sub, String text, StorageError kind) {
    assertThat(RocksDbErrors.classify(new RocksDBException(new Status(code, sub, text))))
        .isEqualTo(kind);
  }

  @Test
  void aRefusalIsOutdatedOnceThereWasSpaceForAnInterval(@TempDir Path directory) {
    AtomicLong nanos = new AtomicLong();
    RocksDbSpaceProbe probe =
        new RocksDbSpaceProbe(directory.resolve("probe"), 1 << 10, nanos::get);
    RocksDbSpaceProbe tooLarge =
        new RocksDbSpaceProbe(directory.resolve("probe"), 1L << 60, nanos::get);
    for (int interval = 0; interval < 2; interval++) {
      assertThat(tooLarge.isRefusalOutdated()).isFalse();
      assertThat(probe.isRefusalOutdated()).isEqualTo(interval == 1);
      assertThat(probe.isRefusalOutdated()).isFalse();
      nanos.addAndGet(RocksDbSpaceProbe.INTERVAL.toNanos());
    }
    probe.onWritten();

    assertThat(probe.isRefusalOutdated()).isFalse();
    assertThat(directory).isEmptyDirectory();
  }
}
