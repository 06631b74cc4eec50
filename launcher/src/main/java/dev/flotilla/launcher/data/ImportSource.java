package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.rdb.RdbFileReader;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/** The input of an import: a file or standard input, which may be compressed with gzip. */
final class ImportSource implements Closeable {
  private static final int MAX_CHECKED_BYTES = 16 << 20;
  private static final int BUFFER_BYTES = 64 << 10;

  private interface Opener {
    InputStream open() throws IOException;
  }

  private final Closeable input;
  private final Opener fromStart;
  private final boolean isRepeatable;
  private @Nullable InputStream unread;

  private ImportSource(Closeable input, Opener fromStart, boolean isRepeatable) {
    this.input = input;
    this.fromStart = fromStart;
    this.isRepeatable = isRepeatable;
  }

  /**
   * @param file null or - = standard input
   * @param isChecked whether a file, and a stream of up to 16 MiB, is to be read twice
   */
  static ImportSource open(
      @Nullable Path file, Supplier<InputStream> standardInput, boolean isChecked)
      throws IOException {
    if (file != null) {
      refuseOtherSources(file);
    }
    InputStream in = ValueInput.open(file, standardInput);
    if (!isChecked) {
      return new ImportSource(in, () -> in, false);
    }
    if (file != null && !ValueInput.isStandardInput(file) && Files.isRegularFile(file)) {
      in.close();
      // Where opening /dev/stdin shares the position with it, a channel can still rewind.
      SeekableByteChannel channel = Files.newByteChannel(file);
      long start = channel.position();
      return new ImportSource(
          channel, () -> Channels.newInputStream(channel.position(start)), true);
    }
    byte[] start = in.readNBytes(MAX_CHECKED_BYTES);
    return start.length < MAX_CHECKED_BYTES
        ? new ImportSource(in, () -> new ByteArrayInputStream(start), true)
        : new ImportSource(
            in, () -> new SequenceInputStream(new ByteArrayInputStream(start), in), false);
  }

  private static void refuseOtherSources(Path file) {
    if (Files.isDirectory(file)) {
      throw CommandFailure.failed(
          file + " is a folder, not an export.", "For a backup, see flotilla restore.");
    }
    String name = file.toString();
    if (name.matches("(rediss?|https?|s3):/.*") && !Files.exists(file)) {
      throw CommandFailure.failed(
          "Expected a file, found a URL.",
          "A Redis is named with --redis, and an etcd with --etcd. For a backup, see flotilla restore.");
    }
  }

  /** Whether {@link #content} may be called again. */
  boolean isRepeatable() {
    return isRepeatable;
  }

  boolean isRdb() {
    InputStream in = content();
    unread = in;
    try {
      return RdbFileReader.isRdb(peek(in, RdbFileReader.HEADER_BYTES));
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** From the start, and unpacked. */
  InputStream content() {
    InputStream begun = unread;
    unread = null;
    try {
      return begun == null ? unpacked(fromStart.open()) : begun;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static InputStream unpacked(InputStream raw) throws IOException {
    InputStream in = new BufferedInputStream(withoutEstimates(raw));
    return peek(in, 2).equals(ByteString.fromHex("1f8b"))
        ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_BYTES))
        : in;
  }

  /** A stream of a named pipe fails when it is asked how much it has. */
  private static InputStream withoutEstimates(InputStream raw) {
    return new FilterInputStream(raw) {
      @Override
      public int available() {
        return 0;
      }
    };
  }

  private static ByteString peek(InputStream in, int bytes) throws IOException {
    in.mark(bytes);
    byte[] start = in.readNBytes(bytes);
    in.reset();
    return ByteString.copyFrom(start);
  }

  private static CommandFailure unreadable(IOException e) {
    String why = e instanceof EOFException ? "it is cut off" : e.getMessage();
    return CommandFailure.failed(
        "The input cannot be read: " + why + ".", "Nothing was written.", e);
  }

  @Override
  public void close() throws IOException {
    input.close();
  }
}
