package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Temporary storage for the numbered pages of a B+tree under construction. The first pages are kept
 * in memory, and the rest spill to a temporary file.
 */
final class PageFile implements AutoCloseable {
  /** The minimum file space per page, so that a growing page can usually be rewritten in place. */
  private static final int MIN_ALLOCATION_BYTES = 2_100;

  private final Supplier<SeekableByteChannel> tempFileFactory;
  private final long maxMemoryBytes;
  private final List<ByteString> inMemory = new ArrayList<>();
  private long[] offsets = {};
  private int[] lengths = {};
  private @Nullable SeekableByteChannel file;
  private long fileBytes;
  private long bytes;
  private int end;

  PageFile(Supplier<SeekableByteChannel> tempFileFactory, long maxMemoryBytes) {
    this.tempFileFactory = tempFileFactory;
    this.maxMemoryBytes = maxMemoryBytes;
  }

  long bytes() {
    return bytes;
  }

  /** Returns the highest page number plus one. */
  int end() {
    return end;
  }

  /** Stores a page, or deletes it if {@code page} is empty. */
  void put(int number, ByteString page) {
    end = Math.max(end, number + 1);
    if (end > lengths.length) {
      lengths = Arrays.copyOf(lengths, 2 * end);
      offsets = Arrays.copyOf(offsets, 2 * end);
    }
    int oldLength = lengths[number];
    lengths[number] = page.size();
    bytes += page.size() - oldLength;
    while (file == null && bytes <= maxMemoryBytes && inMemory.size() <= number) {
      inMemory.add(ByteString.EMPTY);
    }
    if (number < inMemory.size()) {
      inMemory.set(number, page);
      return;
    }
    if (oldLength == 0 || page.size() > Math.max(oldLength, MIN_ALLOCATION_BYTES)) {
      offsets[number] = fileBytes;
      fileBytes += Math.max(page.size(), MIN_ALLOCATION_BYTES);
    }
    try {
      SeekableByteChannel channel = seek(number);
      for (ByteBuffer rest = page.asReadOnlyByteBuffer(); rest.hasRemaining(); ) {
        channel.write(rest);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the page, or an empty byte string if there is no such page. */
  ByteString get(int number) {
    if (number < inMemory.size()) {
      return inMemory.get(number);
    }
    ByteBuffer page = ByteBuffer.allocate(lengths[number]);
    try {
      SeekableByteChannel channel = seek(number);
      while (page.hasRemaining()) {
        if (channel.read(page) < 0) {
          throw new EOFException();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(page.array());
  }

  private SeekableByteChannel seek(int number) throws IOException {
    if (file == null) {
      file = tempFileFactory.get();
    }
    return file.position(offsets[number]);
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
