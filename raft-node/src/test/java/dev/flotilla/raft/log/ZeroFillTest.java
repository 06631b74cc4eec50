package dev.flotilla.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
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

    ZeroFill.CHUNKS.writeInSteps(file, 512, 2L * DiskFile.BYTES_PER_SYNC + 1);

    assertThat(file.writes)
        .startsWith("512..65536")
        .containsSequence("983040..1048576", "sync", "1048576..1114112")
        .endsWith("2031616..2097152", "sync", "2097152..2097153");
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
