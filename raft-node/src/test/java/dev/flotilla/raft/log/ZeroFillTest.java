package dev.flotilla.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class ZeroFillTest {
  private static final class RecordingFile implements DiskFile {
    final List<String> writes = new ArrayList<>();

    @Override
    public void write(long position, ByteBuffer from) {
      writes.add(position + ".." + (position + from.remaining()));
      while (from.hasRemaining()) {
        assertThat(from.get()).isZero();
      }
    }

    @Override
    public int read(long position, ByteBuffer into) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long size() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void truncate(long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void sync() {
      writes.add("sync");
    }

    @Override
    public void close() {}
  }

  private static List<String> writesOfFirstBatch(int bytes, int zeros) throws IOException {
    RecordingFile file = new RecordingFile();
    new Segment(1, "segment", file, 512, 512).append(ByteBuffer.allocate(bytes), zeros);
    return file.writes;
  }

  @Test
  void smallBatchesGetTheirSpacePageByPage() throws IOException {
    assertThat(writesOfFirstBatch(512, 8_192))
        .containsExactly("512..1024", "1024..4096", "4096..8192", "8192..9216");
  }

  @Test
  void aNewFileIsSyncedAfterEachMegabyte() throws IOException {
    RecordingFile file = new RecordingFile();

    ZeroFill.CHUNKS.writeInSteps(file, 512, 2L * DiskFile.BYTES_PER_SYNC + 1, _ -> {});

    assertThat(file.writes)
        .startsWith("512..65536")
        .containsSequence("983040..1048576", "sync", "1048576..1114112")
        .endsWith("2031616..2097152", "sync", "2097152..2097153");
  }

  /** Returns the pauses in preparing a segment of 8 MiB, once the log has so many bytes. */
  private static int pausesAfterWriting(int bytes) throws IOException {
    List<Runnable> tasks = new ArrayList<>();
    AtomicInteger pauses = new AtomicInteger();
    BackgroundWork background =
        new BackgroundWork() {
          @Override
          public void submit(Runnable task) {
            tasks.add(task);
          }

          @Override
          public void pause() {
            pauses.incrementAndGet();
          }
        };
    WalOptions options = new WalOptions(8 << 20);
    try (WriteAheadLog log =
        WriteAheadLog.open(
            new SimulatedDisk(), Logs.DIRECTORY, Logs.IDENTITY, options, background)) {
      GroupLog group = log.create(1, Logs.base(0, 0));
      String payload = "x".repeat(100_000);
      for (int index = 1; index <= bytes / payload.length(); index++) {
        group.append(List.of(Logs.entry(index, /* term= */ 1, payload)));
        log.sync();
      }
      tasks.forEach(Runnable::run);
    }
    return pauses.get();
  }

  @Test
  void theFillingOfTheNextSegmentPausesOnlyWhileItIsAheadOfTheLog() throws IOException {
    assertThat(pausesAfterWriting(4_300_000))
        .as("half full: after all eight steps")
        .isEqualTo(8 * SegmentAllocator.MAX_PAUSES_PER_STEP);
    assertThat(pausesAfterWriting(6_400_000))
        .as("three quarters full: after the last four")
        .isEqualTo(4 * SegmentAllocator.MAX_PAUSES_PER_STEP);
    assertThat(pausesAfterWriting(9_000_000)).as("full").isZero();
  }

  @Test
  void aSyncThatFailsWhileASegmentIsFilledFailsTheLog() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectories(Logs.DIRECTORY);
    disk.setFaults((operation, path) -> {
      if (operation == SimulatedDisk.Operation.SYNC) {
        throw new IOException("input/output error");
      }
    });
    SegmentAllocator allocator =
        new SegmentAllocator(disk, Logs.DIRECTORY, Logs.IDENTITY, BackgroundWork.INLINE);

    allocator.prepare(/* sequence= */ 1, 2L * DiskFile.BYTES_PER_SYNC, ZeroFill.CHUNKS);

    assertThatThrownBy(allocator::checkFailure).hasRootCauseMessage("input/output error");
  }

  @Test
  void largeBatchesGetTheirSpaceInChunks() throws IOException {
    assertThat(writesOfFirstBatch(32_768, 131_072))
        .containsExactly("512..33280", "33280..65536", "65536..131072", "131072..164352");
  }
}
