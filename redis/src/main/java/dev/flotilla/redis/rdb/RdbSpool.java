package dev.flotilla.redis.rdb;

import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers encoded elements until their count is known, because the RDB format puts the count first.
 * Large contents spill to a temporary file. Methods may throw {@link UncheckedIOException}.
 */
final class RdbSpool implements AutoCloseable {
  private static final int SPILL_THRESHOLD_BYTES = 4 << 20;
  private static final int COPY_BUFFER_BYTES = 256 << 10;

  final RdbOutput out;
  private @Nullable SeekableByteChannel file;

  /**
   * Creates an empty spool. {@code tempFiles} opens an empty file that is deleted on close, or is
   * null to keep everything in memory.
   */
  RdbSpool(@Nullable Supplier<SeekableByteChannel> tempFiles) {
    out =
        tempFiles == null
            ? new RdbOutput()
            : new RdbOutput(new SpillStream(tempFiles), SPILL_THRESHOLD_BYTES);
  }

  /** Returns an input that reads the spool from its start. Nothing may be written afterwards. */
  RdbInput read() {
    if (file == null) {
      return RdbInput.of(out.buffered(), 0);
    }
    try {
      out.flush();
      return RdbInput.of(Channels.newInputStream(file.position(0)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void copyTo(RdbOutput target) {
    if (file != null) {
      try {
        file.position(0);
        for (ByteBuffer chunk = ByteBuffer.allocate(COPY_BUFFER_BYTES);
            file.read(chunk.clear()) > 0; ) {
          target.bytes(UnsafeByteOperations.unsafeWrap(chunk.array(), 0, chunk.position()));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    target.bytes(out.buffered());
  }

  @Override
  public void close() {
    if (file != null) {
      try {
        file.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private final class SpillStream extends OutputStream {
    private final Supplier<SeekableByteChannel> tempFiles;

    SpillStream(Supplier<SeekableByteChannel> tempFiles) {
      this.tempFiles = tempFiles;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int count) throws IOException {
      SeekableByteChannel channel = file == null ? tempFiles.get() : file;
      file = channel;
      for (ByteBuffer rest = ByteBuffer.wrap(bytes, from, count); rest.hasRemaining(); ) {
        channel.write(rest);
      }
    }
  }
}
