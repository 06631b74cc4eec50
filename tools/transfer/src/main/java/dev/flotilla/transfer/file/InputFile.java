package dev.flotilla.transfer.file;

import com.google.protobuf.ByteString;
import dev.flotilla.common.text.TextFile;
import dev.flotilla.redis.rdb.RdbFileReader;
import dev.flotilla.transfer.TransferException;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/** The input of an import: a file or standard input, which may be compressed with gzip. */
public final class InputFile implements Closeable {
  private static final int MAX_BUFFERED_BYTES = 16 << 20;
  private static final int BUFFER_BYTES = 64 << 10;

  private interface Opener {
    InputStream open() throws IOException;
  }

  private final Closeable input;
  private final Opener fromStart;
  private final boolean isRepeatable;
  private final long size;
  private @Nullable InputStream peeked;
  private long position;

  private InputFile(Closeable input, Opener fromStart, boolean isRepeatable, long size) {
    this.size = size;
    this.input = input;
    this.fromStart = fromStart;
    this.isRepeatable = isRepeatable;
  }

  /**
   * Opens the input.
   *
   * @param file the path, or null or {@code -} for standard input
   * @param readTwice whether the input should be readable twice, so that it can be validated first.
   *     A stream of more than 16 MiB is then copied to a temporary file
   */
  public static InputFile open(
      @Nullable Path file, Supplier<InputStream> standardInput, boolean readTwice)
      throws IOException {
    boolean isStandardInput = file == null || file.equals(Path.of("-"));
    InputStream in = file == null || isStandardInput ? standardInput.get() : openFile(file);
    boolean isRegular = file != null && !isStandardInput && Files.isRegularFile(file);
    long size = file != null && isRegular ? Files.size(file) : 0;
    if (!readTwice) {
      return new InputFile(in, () -> in, /* isRepeatable= */ false, size);
    }
    if (file != null && isRegular) {
      in.close();
      // Rewind a channel instead of reopening the file. The path may be /dev/stdin, which on some
      // systems reopens at the current position rather than at the start.
      SeekableByteChannel channel = Files.newByteChannel(file);
      return repeatable(channel, channel.position());
    }
    byte[] start = in.readNBytes(MAX_BUFFERED_BYTES);
    if (start.length < MAX_BUFFERED_BYTES) {
      return new InputFile(
          in, () -> new ByteArrayInputStream(start), /* isRepeatable= */ true, start.length);
    }
    ScratchFiles scratch = ScratchFiles.ofSystem();
    try (in) {
      SeekableByteChannel copy = scratch.get();
      new SequenceInputStream(new ByteArrayInputStream(start), in)
          .transferTo(Channels.newOutputStream(copy));
      return repeatable(copy, 0);
    } catch (IOException | UncheckedIOException e) {
      throw TransferException.failed(
          "The input cannot be stored in %s for its check: %s."
              .formatted(scratch.directory(), e.getMessage()),
          "Nothing was written. Set TMPDIR to a folder with room for it, or import a file.",
          e);
    }
  }

  private static InputFile repeatable(SeekableByteChannel channel, long start) throws IOException {
    return new InputFile(
        channel,
        () -> Channels.newInputStream(channel.position(start)),
        /* isRepeatable= */ true,
        channel.size());
  }

  private static InputStream openFile(Path file) {
    if (Files.isDirectory(file)) {
      throw TransferException.failed(
          file + " is a folder, not an export.", "For a backup, see flotilla restore.");
    }
    String name = file.toString();
    if (name.matches("(rediss?|valkeys?|https?|s3):/.*") && !Files.exists(file)) {
      throw TransferException.failed(
          "Expected a file, found a URL.",
          "A Redis is named with --redis, and an etcd with --etcd. For a backup, see flotilla restore.");
    }
    try {
      return Files.newInputStream(file);
    } catch (NoSuchFileException e) {
      throw TransferException.failed("There is no file " + file + ".", "", e);
    } catch (IOException e) {
      throw TransferException.failed(
          file + " cannot be read: " + TextFile.describeFailure(e) + ".", "", e);
    }
  }

  /** Returns whether {@link #content} may be called more than once. */
  public boolean isRepeatable() {
    return isRepeatable;
  }

  /** Returns the number of bytes before decompression, or 0 if it is unknown. */
  public long size() {
    return size;
  }

  public boolean isRdb() {
    InputStream in = content();
    peeked = in;
    try {
      return RdbFileReader.isRdb(peek(in, RdbFileReader.HEADER_BYTES));
    } catch (IOException e) {
      throw readFailure(e);
    }
  }

  /** Returns the fraction that the latest {@link #content} has read, or 0 if it is unknown. */
  public double fractionRead() {
    return size == 0 ? 0 : (double) position / size;
  }

  /** Returns the decompressed content from its start. */
  public InputStream content() {
    InputStream existing = peeked;
    peeked = null;
    try {
      return existing == null ? decompress(fromStart.open()) : existing;
    } catch (IOException e) {
      throw readFailure(e);
    }
  }

  private InputStream decompress(InputStream raw) throws IOException {
    position = 0;
    InputStream in = new BufferedInputStream(countBytes(raw));
    return peek(in, 2).equals(ByteString.fromHex("1f8b"))
        ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_BYTES))
        : in;
  }

  private InputStream countBytes(InputStream raw) {
    return new FilterInputStream(raw) {
      @Override
      public int read(byte[] into, int from, int wanted) throws IOException {
        int count = raw.read(into, from, wanted);
        position += Math.max(0, count);
        return count;
      }

      @Override
      public int available() {
        return 0; // available() throws on a named pipe
      }
    };
  }

  private static ByteString peek(InputStream in, int bytes) throws IOException {
    in.mark(bytes);
    byte[] start = in.readNBytes(bytes);
    in.reset();
    return ByteString.copyFrom(start);
  }

  private static TransferException readFailure(IOException e) {
    String detail = e instanceof EOFException ? "it is cut off" : e.getMessage();
    return TransferException.failed(
        "The input cannot be read: " + detail + ".", "Nothing was written.", e);
  }

  @Override
  public void close() throws IOException {
    input.close();
  }
}
