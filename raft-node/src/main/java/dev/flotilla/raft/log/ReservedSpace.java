package dev.flotilla.raft.log;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ballast file: a file of zeros next to the write-ahead log, which is deleted to free space when
 * the disk is full. Clients' commands are refused long before that. What must still be written then
 * (terms, votes, a leader's first entry, memberships) is small and fits into the released space.
 * The file is created again when enough space is free.
 */
final class ReservedSpace {
  private static final Logger LOG = LoggerFactory.getLogger(ReservedSpace.class);
  private static final String SUFFIX = ".reserved";
  private static final long MAX_BYTES = 4L << 20;

  /** The file is created only if this many times its size is free. */
  private static final int FREE_SPACE_FACTOR = 8;

  private final Disk disk;
  private final String path;
  private final long bytes;
  private final BackgroundWork background;

  /** Whether the file exists, is being created, or was never requested. */
  private final AtomicBoolean skipCreation = new AtomicBoolean(true);

  /** How often the space was released, which may happen while the file is being created. */
  private final AtomicInteger releases = new AtomicInteger();

  private boolean isRequested;

  ReservedSpace(Disk disk, String directory, WalOptions options, BackgroundWork background) {
    this.disk = disk;
    this.path = directory + SUFFIX;
    this.bytes = LogFormat.align(Math.min(MAX_BYTES, options.segmentBytes() / 4));
    this.background = background;
  }

  /** Enables the ballast file and starts creating it. Until then, {@link #reserve} does nothing. */
  void request() {
    isRequested = true;
    skipCreation.set(false);
    reserve();
  }

  /** Creates the file in the background if it was requested, is missing, and there is space. */
  void reserve() {
    if (skipCreation.compareAndSet(false, true)) {
      background.submit(() -> {
        int releasesBefore = releases.get();
        try {
          skipCreation.set(
              fileExists() || (disk.usableBytes() >= FREE_SPACE_FACTOR * bytes && createFile()));
        } catch (IOException e) {
          LOG.warn("no space reserved for the log: {}", e.toString());
          skipCreation.set(false);
        }
        if (releases.get() != releasesBefore) {
          skipCreation.set(false);
        }
      });
    }
  }

  private boolean fileExists() throws IOException {
    if (!disk.exists(path)) {
      return false;
    }
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      return file.size() == bytes;
    }
  }

  private boolean createFile() throws IOException {
    disk.delete(path);
    try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE_NEW)) {
      ZeroFill.CHUNKS.writeInSteps(file, 0, bytes, /* afterStep= */ _ -> {});
      file.sync();
    } catch (IOException e) {
      disk.delete(path);
      throw e;
    }
    return true;
  }

  /**
   * Pauses a write that has found the disk full although the space is released, as happens under a
   * quota, which the free space does not show. Returns whether to repeat the write. The node is
   * silent meanwhile, as if its disk hung. A node that is still starting fails instead.
   */
  boolean awaitSpace(IOException failure, boolean isFirstWait) {
    if (!isRequested || !DiskFullException.isCauseOf(failure)) {
      return false;
    }
    if (isFirstWait) {
      LOG.error("disk full: the node stands still until its log has space: {}", failure.toString());
    }
    return background.awaitSpace();
  }

  /** Releases the space, or returns false if the disk was not full or nothing was reserved. */
  boolean release(IOException failure) throws IOException {
    if (!DiskFullException.isCauseOf(failure) || !disk.exists(path)) {
      return false;
    }
    LOG.warn("disk full: released {} reserved bytes for the log", bytes);
    disk.delete(path);
    disk.syncDirectory(DiskFiles.parent(path));
    releases.incrementAndGet();
    skipCreation.set(false);
    return true;
  }
}
