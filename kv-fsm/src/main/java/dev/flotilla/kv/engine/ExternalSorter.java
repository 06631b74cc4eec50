package dev.flotilla.kv.engine;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BiConsumer;

/**
 * An external merge sort of records, by partition and then by key. Records with equal keys keep
 * their order. All sorted runs share one file and are merged in one pass. Methods throw {@link
 * EngineException} when the disk fails.
 */
public final class ExternalSorter implements AutoCloseable {
  private static final int HEADER_BYTES = 3 * Integer.BYTES;
  private static final int HEAP_BYTES_PER_RECORD = 80;
  private static final int MIN_BUFFER_BYTES = 4 << 10;
  private static final int MAX_BUFFER_BYTES = 256 << 10;

  private final Disk disk;
  private final String path;
  private final int memoryBytes;
  private final DiskFile file;
  private final List<Buffered> buffered = new ArrayList<>();
  private final List<Long> runEnds = new ArrayList<>();
  private final PriorityQueue<Run> runs = new PriorityQueue<>(ExternalSorter::compareRuns);
  private long bufferedBytes;
  private long fileBytes;
  private boolean merging;

  /** Creates the file {@code path}, which {@link #close} deletes. */
  public ExternalSorter(Disk disk, String path, int memoryBytes) {
    this.disk = disk;
    this.path = path;
    this.memoryBytes = memoryBytes;
    try {
      file = disk.open(path, Disk.OpenMode.CREATE_NEW);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Adds a record. All records must be added before the first {@link #drain}. */
  public void add(int partition, byte[] key, byte[] value) {
    buffered.add(new Buffered(partition, abbreviate(key), key, value));
    bufferedBytes += key.length + value.length + HEAP_BYTES_PER_RECORD;
    if (bufferedBytes >= memoryBytes) {
      writeRun();
    }
  }

  /** Passes a partition's records in key order. Drain every partition, in ascending order. */
  public void drain(int partition, BiConsumer<byte[], byte[]> sink) {
    if (!merging) {
      merging = true;
      writeRun();
      long start = 0;
      for (long end : runEnds) {
        advance(new Run(start, end));
        start = end;
      }
    }
    while (!runs.isEmpty() && runs.element().partition <= partition) {
      Run run = runs.remove();
      if (run.partition < partition) {
        throw new IllegalStateException("partition " + run.partition + " was skipped");
      }
      sink.accept(run.key, run.read(run.valueBytes));
      advance(run);
    }
  }

  private void advance(Run run) {
    if (run.nextKey()) {
      runs.add(run);
    }
  }

  private void writeRun() {
    buffered.sort(ExternalSorter::compareBuffered);
    ByteBuffer out = ByteBuffer.allocate(MAX_BUFFER_BYTES);
    for (Buffered record : buffered) {
      int bytes = HEADER_BYTES + record.key.length + record.value.length;
      if (bytes > out.remaining()) {
        append(out);
        out = bytes > out.capacity() ? ByteBuffer.allocate(bytes) : out.clear();
      }
      out.putInt(record.partition).putInt(record.key.length).putInt(record.value.length);
      out.put(record.key).put(record.value);
    }
    append(out);
    runEnds.add(fileBytes);
    buffered.clear();
    bufferedBytes = 0;
  }

  private void append(ByteBuffer filled) {
    try {
      file.write(fileBytes, filled.flip());
    } catch (IOException e) {
      throw failed(e);
    }
    fileBytes += filled.limit();
  }

  private static int compare(int partitionA, byte[] a, int partitionB, byte[] b) {
    return partitionA == partitionB
        ? Arrays.compareUnsigned(a, b)
        : Integer.compare(partitionA, partitionB);
  }

  /** Returns a key's first bytes, which decide most comparisons without a cache miss. */
  private static long abbreviate(byte[] key) {
    long first = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      first = first << Byte.SIZE | (i < key.length ? key[i] & 0xFF : 0);
    }
    return first;
  }

  private static int compareBuffered(Buffered a, Buffered b) {
    return a.partition == b.partition && a.abbreviatedKey != b.abbreviatedKey
        ? Long.compareUnsigned(a.abbreviatedKey, b.abbreviatedKey)
        : compare(a.partition, a.key, b.partition, b.key);
  }

  private static int compareRuns(Run a, Run b) {
    int order = compare(a.partition, a.key, b.partition, b.key);
    return order != 0 ? order : Long.compare(a.end, b.end);
  }

  private EngineException failed(IOException cause) {
    return new EngineException("cannot sort in " + path, cause);
  }

  @Override
  public void close() {
    try {
      file.close();
      disk.delete(path);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Buffered(int partition, long abbreviatedKey, byte[] key, byte[] value) {}

  /**
   * A cursor over a sorted run. Values are not read ahead, because thousands of cursors could each
   * be positioned at a large value.
   */
  private final class Run {
    private final long end;
    private final ByteBuffer buffer;
    private long position;
    private int partition;
    private byte[] key = new byte[0];
    private int valueBytes;

    Run(long start, long end) {
      this.position = start;
      this.end = end;
      int share = Math.clamp(memoryBytes / runEnds.size(), MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
      buffer = ByteBuffer.allocate(share).flip();
    }

    boolean nextKey() {
      if (position == end && !buffer.hasRemaining()) {
        return false;
      }
      ByteBuffer header = ByteBuffer.wrap(read(HEADER_BYTES));
      partition = header.getInt();
      key = read(header.getInt());
      valueBytes = header.getInt();
      return true;
    }

    byte[] read(int count) {
      byte[] bytes = new byte[count];
      for (int done = 0; done < count; ) {
        if (!buffer.hasRemaining()) {
          fill();
        }
        int step = Math.min(count - done, buffer.remaining());
        buffer.get(bytes, done, step);
        done += step;
      }
      return bytes;
    }

    private void fill() {
      buffer.clear().limit((int) Math.min(buffer.capacity(), end - position));
      try {
        position += file.read(position, buffer);
      } catch (IOException e) {
        throw failed(e);
      }
      if (!buffer.flip().hasRemaining()) {
        throw new EngineException(path + " is truncated");
      }
    }
  }
}
