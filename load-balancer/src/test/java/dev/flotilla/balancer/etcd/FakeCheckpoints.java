package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Checkpoints of one file, in which every byte is {@link #FILL}. */
public final class FakeCheckpoints {
  static final byte FILL = 7;

  public volatile long fileBytes = 100_000;

  /** The node releases the checkpoint once this much is read. */
  volatile long lostAfterBytes = Long.MAX_VALUE;

  final AtomicInteger pinned = new AtomicInteger();
  final AtomicLong readBytes = new AtomicLong();

  SourceCheckpoint open() {
    pinned.incrementAndGet();
    OpenedCheckpoint.Builder description = OpenedCheckpoint.newBuilder().setIndex(9).setTerm(2);
    description.addFilesBuilder().setName("000001.sst").setSizeBytes(fileBytes);
    return new SourceCheckpoint() {
      @Override
      public OpenedCheckpoint description() {
        return description.build();
      }

      @Override
      public ByteString sha256(Part part) {
        throw new AssertionError("a snapshot reads every part");
      }

      @Override
      public InputStream read(Part part) {
        return new Filling();
      }

      @Override
      public void close() {
        pinned.decrementAndGet();
      }
    };
  }

  private final class Filling extends InputStream {
    @Override
    public int read() {
      return FILL;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (readBytes.addAndGet(length) > lostAfterBytes) {
        throw new SourceException(SourceException.Reason.CHECKPOINT_LOST, "n1 has restarted");
      }
      Arrays.fill(into, offset, offset + length, FILL);
      return length;
    }
  }
}
