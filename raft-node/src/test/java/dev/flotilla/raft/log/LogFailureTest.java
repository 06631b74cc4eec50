package dev.flotilla.raft.log;

import static dev.flotilla.raft.log.Logs.all;
import static dev.flotilla.raft.log.Logs.base;
import static dev.flotilla.raft.log.Logs.describe;
import static dev.flotilla.raft.log.Logs.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.env.SimulatedDisk.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the WAL on a failing disk. */
final class LogFailureTest {
  private SimulatedDisk disk;
  private WriteAheadLog log;
  private GroupLog group;

  @BeforeEach
  void open() throws IOException {
    disk = new SimulatedDisk();
    log = Logs.open(disk);
    group = log.create(1, base(0, 0));
    group.append(entries(1, 2, 1));
    log.sync();
  }

  private void fail(Operation failing) {
    disk.setFaults((operation, path) -> {
      if (operation == failing) {
        throw new IOException("EIO");
      }
    });
  }

  /** H32: a retried fsync falsely reports success. */
  @Test
  void theFirstFailedSyncPoisonsTheLogForGood() {
    fail(Operation.SYNC);
    group.append(entries(3, 3, 1));
    assertThatThrownBy(log::sync).isInstanceOf(IOException.class).hasMessage("EIO");
    disk.setFaults(SimulatedDisk.Faults.NONE);
    assertThatThrownBy(log::sync).isInstanceOf(IOException.class).hasRootCauseMessage("EIO");
    assertThatThrownBy(() -> group.append(entries(4, 4, 1)))
        .isInstanceOf(UncheckedIOException.class)
        .hasRootCauseMessage("EIO");
    assertThatThrownBy(() -> group.setHardState(new HardState(1, 1)))
        .isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() -> group.compactTo(base(1, 1))).isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() -> group.resetTo(base(1, 1))).isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() -> log.create(2, base(0, 0))).isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() -> log.remove(1)).isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() -> group.read(1, 1, 100)).isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void aFailedWritePoisonsTheLogToo() {
    fail(Operation.WRITE);
    group.append(entries(3, 3, 1));
    assertThatThrownBy(log::sync).hasMessage("EIO");
    disk.setFaults(SimulatedDisk.Faults.NONE);
    assertThatThrownBy(log::sync).hasRootCauseMessage("EIO");
  }

  @Test
  void aWriteThatFailsBecauseTheBufferIsFullPoisonsTheLogToo() {
    fail(Operation.WRITE);
    assertThatThrownBy(() -> group.append(entries(3, 100, 1)))
        .isInstanceOf(UncheckedIOException.class)
        .hasRootCauseMessage("EIO");
    assertThatThrownBy(log::sync).hasRootCauseMessage("EIO");
  }

  /**
   * H32: after a failed fsync ends the process, the next process reads the unsynced data from the
   * page cache. Data recovered that way must survive a later power loss.
   */
  @Test
  void recoverySyncsRecordsReadFromThePageCache() throws IOException {
    fail(Operation.SYNC);
    group.append(entries(3, 3, 1));
    assertThatThrownBy(log::sync).hasMessage("EIO");
    disk.setFaults(SimulatedDisk.Faults.NONE);
    disk.kill();
    log = Logs.open(disk);
    assertThat(all(log.group(1).orElseThrow())).isEqualTo(describe(entries(1, 3, 1)));
    disk.crashLosingAllUnsynced();
    log = Logs.open(disk);
    assertThat(all(log.group(1).orElseThrow())).isEqualTo(describe(entries(1, 3, 1)));
  }

  @Test
  void aRunningNodesLogWaitsForSpace() throws IOException {
    log.close();
    int[] waits = {0};
    BackgroundWork operator =
        new BackgroundWork() {
          @Override
          public void submit(Runnable task) {
            task.run();
          }

          @Override
          public boolean awaitSpace() {
            if (++waits[0] == 3) {
              disk.setQuotaBytes(Long.MAX_VALUE);
            }
            return true;
          }
        };
    log = WriteAheadLog.open(disk, Logs.DIRECTORY, Logs.IDENTITY, Logs.TINY, operator);
    log.reserveSpace();
    disk.setQuotaBytes(100_000);
    long last = 2;
    while (waits[0] == 0) {
      last++;
      log.group(1).orElseThrow().append(entries(last, last, 1));
      log.sync();
    }

    assertThat(waits[0]).isEqualTo(3);
    disk.crashLosingAllUnsynced();
    log = Logs.open(disk);
    assertThat(all(log.group(1).orElseThrow())).isEqualTo(describe(entries(1, last, 1)));
  }

  @Test
  void aFullDiskFailsTheSyncAndTheLogRecoversOnceSpaceIsFreed() throws IOException {
    disk.setQuotaBytes(100_000);
    long index = 3;
    while (true) {
      group.append(entries(index, index, 1));
      try {
        log.sync();
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("no space left");
        break;
      }
      index++;
    }
    assertThat(log.sizeBytes()).as("used before giving up").isGreaterThan(80_000);
    disk.setQuotaBytes(Long.MAX_VALUE);
    disk.crashLosingAllUnsynced();
    log = Logs.open(disk);
    assertThat(all(log.group(1).orElseThrow())).isEqualTo(describe(entries(1, index - 1, 1)));
    log.group(1).orElseThrow().append(entries(index, index, 1));
    log.sync();
  }

  /** A file system that allocates late reports a full disk only at the sync. */
  @ParameterizedTest
  @EnumSource(names = {"CREATE", "SYNC", "RENAME"})
  void aSegmentThatCannotBePreparedIsTriedAgainAndTheLogGoesOnMeanwhile(Operation failing)
      throws IOException {
    disk.setFaults((operation, path) -> {
      if (operation == failing && path.contains(LogFormat.segmentName(2))) {
        throw new DiskFullException("no space left on device");
      }
    });
    for (int index = 3; index <= 30; index++) {
      group.append(entries(index, index, 1));
      log.sync();
    }
    assertThat(Logs.segments(disk)).hasSize(1);
    disk.setFaults(SimulatedDisk.Faults.NONE);
    for (int index = 31; index <= 60; index++) {
      group.append(entries(index, index, 1));
      log.sync();
    }
    assertThat(Logs.segments(disk)).hasSizeGreaterThan(3);
    disk.crashLosingAllUnsynced();
    log = Logs.open(disk);
    assertThat(all(log.group(1).orElseThrow())).isEqualTo(describe(entries(1, 60, 1)));
  }

  @Test
  void aFailingDiskIsNoticedWhenSegmentsAreMadeOrDeleted() throws IOException {
    fail(Operation.RENAME);
    assertThatThrownBy(
            () -> {
              for (int index = 3; index <= 60; index++) {
                group.append(entries(index, index, 1));
                log.sync();
              }
            })
        .hasMessage("the next segment could not be made")
        .hasRootCauseMessage("EIO");
    assertThatThrownBy(log::sync).isInstanceOf(IOException.class);
  }

  @Test
  void aDiskThatFailedInTheBackgroundIsNoticedBeforeItsWorkIsNeeded() throws IOException {
    fail(Operation.RENAME);
    long index = 3;
    while (!Logs.segments(disk).toString().contains(".tmp")) {
      log.checkBackground();
      group.append(entries(index, index, 1));
      log.sync();
      index++;
    }
    assertThatThrownBy(log::checkBackground)
        .hasMessage("the next segment could not be made")
        .hasRootCauseMessage("EIO");
    long next = index;
    assertThatThrownBy(() -> group.append(entries(next, next, 1)))
        .isInstanceOf(UncheckedIOException.class)
        .hasRootCauseMessage("EIO");
    assertThatThrownBy(log::sync).hasRootCauseMessage("EIO");
  }

  @Test
  void aClosedLogRefusesWork() throws IOException {
    log.close();
    assertThatThrownBy(log::sync).hasRootCauseMessage("the log is closed");
    assertThatThrownBy(() -> group.append(entries(3, 3, 1)))
        .isInstanceOf(UncheckedIOException.class);
    log.close();
  }

  /**
   * If the disk fills while the reserve file is being created, the file must be recreated later.
   */
  @Test
  void reservedSpaceReleasedDuringItsCreationCanBeReservedAgain() throws IOException {
    SimulatedDisk small = new SimulatedDisk();
    small.createDirectories("wal");
    ReservedSpace reserved =
        new ReservedSpace(small, "wal", new WalOptions(1 << 20), BackgroundWork.INLINE);
    small.setFaults((operation, path) -> {
      if (operation == Operation.SYNC && path.endsWith(".reserved")) {
        small.setFaults(SimulatedDisk.Faults.NONE);
        assertThat(reserved.release(new DiskFullException("full"))).isTrue();
      }
    });
    reserved.request();
    assertThat(small.exists("wal.reserved")).isFalse();

    reserved.reserve();

    assertThat(small.exists("wal.reserved")).isTrue();
  }

  @Test
  void aReadErrorIsNotTakenForAnEndOfTheLog() {
    disk.kill();
    fail(Operation.READ);
    assertThatThrownBy(() -> Logs.open(disk)).hasMessage("EIO");
  }
}
