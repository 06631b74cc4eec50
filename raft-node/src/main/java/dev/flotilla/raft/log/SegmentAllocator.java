package dev.flotilla.raft.log;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import java.io.SyncFailedException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.DoubleConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preallocates the write-ahead log's segment files before they are needed, and deletes obsolete
 * ones, in the background. Creates at most one segment at a time.
 *
 * <p>A group's nodes all need their next segments at about the same time, and filling one at full
 * speed delays the log's fsyncs. So the filling pauses while it is ahead of the log.
 */
final class SegmentAllocator {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentAllocator.class);

  /** Limits the pauses after one step of the filling, because deletions wait behind it. */
  static final int MAX_PAUSES_PER_STEP = 10;

  private final Disk disk;
  private final String directory;

  private final LogIdentity identity;

  private final BackgroundWork background;
  private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();

  /** Whether the last preparation failed and was logged. Used by background tasks only. */
  private boolean failureLogged;

  /** The fraction of the next segment that should be filled by now. */
  private volatile double dueFraction;

  private @Nullable CompletableFuture<Optional<Segment>> nextSegment;
  private CompletableFuture<Boolean> lastDeletion = CompletableFuture.completedFuture(true);

  SegmentAllocator(Disk disk, String directory, LogIdentity identity, BackgroundWork background) {
    this.disk = disk;
    this.directory = directory;
    this.identity = identity;
    this.background = background;
  }

  /** Creates a segment synchronously and durably, zero-filled up to {@code allocatedBytes}. */
  Segment create(long sequence, long allocatedBytes) throws IOException {
    String path = directory + "/" + LogFormat.segmentName(sequence);
    DiskFile file = stage(path, sequence, allocatedBytes, ZeroFill.PAGES, /* afterStep= */ _ -> {});
    syncAndRename(path, file);
    return publish(path, file, sequence, allocatedBytes);
  }

  /** Tells the filling how far it must be, to end before the log needs the segment. */
  void setDueFraction(double fraction) {
    dueFraction = fraction;
  }

  private void pauseWhileAhead(double filledFraction) {
    for (int i = 0; i < MAX_PAUSES_PER_STEP && filledFraction > dueFraction; i++) {
      background.pause();
    }
  }

  /** Starts to create a segment, unless one is being created or waits to be taken. */
  void prepare(long sequence, long allocatedBytes, ZeroFill zeroFill) {
    if (nextSegment != null) {
      return;
    }
    CompletableFuture<Optional<Segment>> promise = new CompletableFuture<>();
    nextSegment = promise;
    background.submit(() -> {
      try {
        promise.complete(tryCreate(sequence, allocatedBytes, zeroFill));
      } catch (IOException e) {
        recordFailure("the next segment could not be made", e);
        promise.complete(Optional.empty());
      } catch (RuntimeException e) {
        promise.completeExceptionally(e);
      } catch (Error e) {
        // Otherwise the thread that waits for the segment would wait forever.
        promise.completeExceptionally(e);
        throw e;
      }
    });
  }

  /**
   * Returns the prepared segment, if any, and optionally waits for one that is being created.
   *
   * @throws IOException when the disk failed in the background
   */
  Optional<Segment> take(boolean wait) throws IOException {
    checkFailure();
    CompletableFuture<Optional<Segment>> promise = nextSegment;
    if (promise == null || !(wait || promise.isDone())) {
      return Optional.empty();
    }
    nextSegment = null;
    Optional<Segment> created;
    try {
      created = promise.join();
    } catch (CompletionException e) {
      throw new IOException("the next segment could not be made", e.getCause());
    }
    checkFailure();
    return created;
  }

  /**
   * Throws a disk failure in the background promptly (hazard H32), because the next segment may not
   * be needed for a long time.
   */
  void checkFailure() throws IOException {
    IOException failed = failure.get();
    if (failed != null) {
      throw new IOException(failed.getMessage(), failed.getCause());
    }
  }

  private void recordFailure(String message, IOException cause) {
    failure.compareAndSet(null, new IOException(message, cause));
  }

  /**
   * Deletes a segment. Each deletion is durable before the next one begins, so that no crash leaves
   * an old segment without its successors.
   */
  void deleteAsync(Segment segment) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    lastDeletion = done;
    background.submitDeletion(() -> {
      try {
        segment.file.close();
        disk.delete(segment.path);
        disk.syncDirectory(directory);
      } catch (IOException e) {
        recordFailure("a segment could not be deleted", e);
      } finally {
        done.complete(true);
      }
    });
  }

  /**
   * Closes a new segment after opening the log has failed. It is deleted only if it is {@code
   * unwritten}, because otherwise it may hold the only copy of some records.
   */
  void abandon(Segment segment, boolean unwritten, Exception cause) {
    try {
      segment.file.close();
      if (unwritten) {
        disk.delete(segment.path);
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  /** Waits for background work, and closes a segment that was never taken. */
  void close() throws IOException {
    dueFraction = 1;
    if (!lastDeletion.isDone()) {
      background.submit(() -> {}); // ends the pauses between the deletions
    }
    lastDeletion.join();
    CompletableFuture<Optional<Segment>> promise = nextSegment;
    if (promise != null) {
      Optional<Segment> untaken = promise.exceptionally(e -> Optional.empty()).join();
      if (untaken.isPresent()) {
        untaken.get().file.close();
      }
    }
  }

  /**
   * Creates a segment, or returns empty if writing it fails. That failure is harmless, because the
   * log continues in the current segment.
   */
  private Optional<Segment> tryCreate(long sequence, long allocatedBytes, ZeroFill zeroFill)
      throws IOException {
    String path = directory + "/" + LogFormat.segmentName(sequence);
    DiskFile file;
    try {
      file = stage(path, sequence, allocatedBytes, zeroFill, this::pauseWhileAhead);
    } catch (IOException e) {
      if (e instanceof SyncFailedException && !DiskFullException.isCauseOf(e)) {
        throw e; // the disk cannot be trusted (hazard H32)
      }
      return postpone(path, e);
    }
    try {
      syncAndRename(path, file);
    } catch (IOException e) {
      if (!DiskFullException.isCauseOf(e)) {
        throw e;
      }
      // The file has no record yet, and the next attempt writes a new one, so no sync is retried.
      disk.delete(path + LogFormat.STAGING_SUFFIX);
      return postpone(path, e);
    }
    Segment segment = publish(path, file, sequence, allocatedBytes);
    failureLogged = false;
    return Optional.of(segment);
  }

  private Optional<Segment> postpone(String path, IOException cause) {
    if (!failureLogged) {
      LOG.warn("cannot prepare log segment {}, will try again: {}", path, cause.toString());
    }
    failureLogged = true;
    return Optional.empty();
  }

  private DiskFile stage(
      String path, long sequence, long allocatedBytes, ZeroFill zeroFill, DoubleConsumer afterStep)
      throws IOException {
    String staging = path + LogFormat.STAGING_SUFFIX;
    disk.delete(staging);
    DiskFile file = disk.open(staging, Disk.OpenMode.CREATE_NEW);
    try {
      file.write(0, SegmentHeader.encode(identity, sequence));
      zeroFill.writeInSteps(file, LogFormat.SEGMENT_HEADER_BYTES, allocatedBytes, afterStep);
      return file;
    } catch (IOException e) {
      DiskFiles.cleanUpAfterFailure(e, file);
      try {
        disk.delete(staging);
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  private void syncAndRename(String path, DiskFile file) throws IOException {
    try {
      file.sync();
      disk.rename(path + LogFormat.STAGING_SUFFIX, path);
    } catch (IOException e) {
      DiskFiles.cleanUpAfterFailure(e, file);
      throw e;
    }
  }

  private Segment publish(String path, DiskFile file, long sequence, long allocatedBytes)
      throws IOException {
    try {
      disk.syncDirectory(directory);
    } catch (IOException e) {
      DiskFiles.cleanUpAfterFailure(e, file);
      throw e;
    }
    long end = LogFormat.SEGMENT_HEADER_BYTES;
    return new Segment(sequence, path, file, end, Math.max(allocatedBytes, end));
  }
}
