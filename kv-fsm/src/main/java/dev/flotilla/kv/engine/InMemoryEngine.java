package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.fsm.NoSpaceException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A storage engine that keeps all data on the heap, and writes it to a single image file on each
 * flush. The engine is meant for simulation and tests, with small stores and a simulated disk.
 *
 * <p>Like the production engine, it limits unflushed data: a write beyond the limit flushes first,
 * and is rejected if the disk is full.
 */
public final class InMemoryEngine implements KvEngine {
  private static final String IMAGE = "IMAGE";
  private static final String NEXT_IMAGE = "IMAGE.next";

  private final Disk disk;
  private final String directory;
  private final long memtableBytes;
  private NavigableMap<byte[], byte[]> entries;
  private boolean flushed;
  private long unflushedBytes;
  private boolean closed;

  /** Opens an engine that flushes only when {@link #flush} is called. */
  public InMemoryEngine(Disk disk, String directory) {
    this(disk, directory, Long.MAX_VALUE);
  }

  /** Opens the store as of its last flush. One batch at most may exceed {@code memtableBytes}. */
  public InMemoryEngine(Disk disk, String directory, long memtableBytes) {
    this.disk = disk;
    this.directory = directory;
    this.memtableBytes = memtableBytes;
    try {
      disk.createDirectories(directory);
      disk.delete(directory + "/" + NEXT_IMAGE);
      String image = directory + "/" + IMAGE;
      flushed = disk.exists(image);
      entries = flushed ? EngineImage.read(disk, image) : new TreeMap<>(Arrays::compareUnsigned);
    } catch (IOException e) {
      throw new EngineException("cannot open the store in " + directory, e);
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    checkOpen();
    return entries.get(key);
  }

  @Override
  public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
    checkOpen();
    for (Map.Entry<byte[], byte[]> entry : MergingIterator.range(entries, from, to).entrySet()) {
      if (!visitor.visit(entry.getKey(), entry.getValue())) {
        return;
      }
    }
  }

  @Override
  public void write(KvWrites writes) {
    checkOpen();
    if (writes.isEmpty()) {
      return;
    }
    if (unflushedBytes >= memtableBytes) {
      flushBeforeWrite();
    }
    flushed = false;
    writes.replay((key, value) -> {
      // A sentinel value marks a delete.
      if (KvEngine.isAbsent(value)) {
        entries.remove(key);
      } else {
        entries.put(key, value);
      }
      unflushedBytes += key.length + value.length;
    });
  }

  private void flushBeforeWrite() {
    try {
      flush();
    } catch (EngineException e) {
      if (DiskFullException.isCauseOf(e)) {
        throw new NoSpaceException("no room to write (store " + directory + ")", e);
      }
      throw e;
    }
  }

  @Override
  public void flush() {
    checkOpen();
    if (flushed) {
      return;
    }
    try {
      replaceImage(entries);
    } catch (IOException e) {
      throw new EngineException("cannot flush the store in " + directory, e);
    }
  }

  @Override
  public void checkpoint(String target) {
    checkOpen();
    try {
      EngineImage.write(disk, target + "/" + IMAGE, entries);
      disk.syncDirectory(target);
    } catch (IOException e) {
      throw new EngineException("cannot write a checkpoint into " + target, e);
    }
  }

  @Override
  public void install(String source) {
    checkOpen();
    try {
      NavigableMap<byte[], byte[]> installed = EngineImage.read(disk, source + "/" + IMAGE);
      replaceImage(installed);
      entries = installed;
    } catch (IOException e) {
      if (DiskFullException.isCauseOf(e)) {
        throw new NoSpaceException("no room for the checkpoint " + source, e);
      }
      throw new EngineException("cannot install the checkpoint " + source, e);
    }
  }

  @Override
  public void close() {
    closed = true;
    entries.clear();
  }

  /** Renames atomically, so that a crash leaves either the old or the new image (H33). */
  private void replaceImage(NavigableMap<byte[], byte[]> content) throws IOException {
    String next = directory + "/" + NEXT_IMAGE;
    disk.delete(next);
    try {
      EngineImage.write(disk, next, content);
    } catch (IOException e) {
      if (DiskFullException.isCauseOf(e)) {
        disk.delete(next); // frees the space for other files
      }
      throw e;
    }
    disk.rename(next, directory + "/" + IMAGE);
    disk.syncDirectory(directory);
    flushed = true;
    unflushedBytes = 0;
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the store in " + directory + " is closed");
    }
  }
}
