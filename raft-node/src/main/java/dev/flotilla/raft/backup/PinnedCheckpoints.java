package dev.flotilla.raft.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.source.v1.FileRange;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.raft.BackupHandler;
import dev.flotilla.raft.BackupRefusedException;
import dev.flotilla.raft.BackupRefusedException.Reason;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine checkpoints that backups are reading, in {@code checkpoints/ID}. A checkpoint
 * consists of hard links, so it costs only the space of the files that the state has replaced
 * since. A checkpoint is deleted when it is closed, when it has been unused for a minute, when disk
 * space runs low, and at the next start. This class is thread-safe, and its methods block on disk
 * I/O.
 */
public final class PinnedCheckpoints {
  private static final Logger log = LoggerFactory.getLogger(PinnedCheckpoints.class);

  public static final String DIRECTORY = "checkpoints";
  public static final long IDLE_TIMEOUT_NANOS = 60_000_000_000L;
  public static final int MAX_PER_GROUP = 8;
  public static final int MAX_READ_BYTES = 1 << 20;
  public static final int MAX_DIGEST_BYTES = 64 << 20;
  private static final int BUFFER_BYTES = 256 << 10;

  private static final class Pin {
    final int group;

    /** The checkpoint's metadata, or null while the state machine is still writing it. */
    @Nullable OpenedCheckpoint description;

    long lastUsedNanos;

    Pin(int group) {
      this.group = group;
    }
  }

  private final BackupHandler node;
  private final Disk disk;
  private final Clock clock;
  private final long minFreeBytes;
  private final Executor fileExecutor;

  // Guarded by this.
  private final RandomGenerator random;
  private final SortedMap<Long, Pin> pins = new TreeMap<>();

  /**
   * Deletes the checkpoints that an earlier process has left.
   *
   * @param minFreeBytes the free disk space below which the node keeps no checkpoints
   * @param fileExecutor runs the file operations after a state machine has written a checkpoint
   */
  public PinnedCheckpoints(
      BackupHandler node, NodeEnvironment env, long minFreeBytes, Executor fileExecutor)
      throws IOException {
    this.node = node;
    this.disk = env.disk();
    this.clock = env.clock();
    this.random = env.random().stream("checkpoints");
    this.minFreeBytes = minFreeBytes;
    this.fileExecutor = fileExecutor;
    disk.deleteRecursively(DIRECTORY);
  }

  public CompletableFuture<OpenedCheckpoint> open(OpenCheckpointRequest request)
      throws IOException {
    if (disk.usableBytes() < minFreeBytes) {
      throw new BackupRefusedException(Reason.UNAVAILABLE, "the node's disk is nearly full");
    }
    long id = reserve(request.getGroup());
    try {
      disk.createDirectories(directory(id));
    } catch (IOException e) {
      delete(id);
      throw e;
    }
    CompletableFuture<OpenedCheckpoint> taken = node.checkpoint(request, directory(id));
    CompletableFuture<Boolean> resumedOnExecutor = new CompletableFuture<>();
    CompletableFuture<OpenedCheckpoint> pinned =
        resumedOnExecutor
            .thenApply(_ -> pin(id, taken.join()))
            .whenComplete((_, failure) -> {
              if (failure != null) {
                delete(id);
              }
            });
    var _ =
        taken.whenComplete((_, _) -> fileExecutor.execute(() -> resumedOnExecutor.complete(true)));
    return pinned;
  }

  private synchronized long reserve(int group) {
    if (pins.values().stream().filter(pin -> pin.group == group).count() >= MAX_PER_GROUP) {
      throw new BackupRefusedException(
          Reason.UNAVAILABLE,
          "the node keeps " + MAX_PER_GROUP + " checkpoints of group " + group + " already");
    }
    long id = random.nextLong(1, Long.MAX_VALUE);
    pins.put(id, new Pin(group));
    return id;
  }

  private OpenedCheckpoint pin(long id, OpenedCheckpoint taken) {
    OpenedCheckpoint.Builder description = taken.toBuilder().setId(id);
    try {
      for (String name : disk.list(directory(id))) {
        try (DiskFile file = disk.open(directory(id) + "/" + name, Disk.OpenMode.READ)) {
          description.addFilesBuilder().setName(name).setSizeBytes(file.size());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Pin pin = new Pin(taken.getGroup());
    pin.description = description.build();
    pin.lastUsedNanos = clock.nanoTime();
    synchronized (this) {
      pins.put(id, pin);
    }
    return description.build();
  }

  private static String directory(long id) {
    return DIRECTORY + "/" + Long.toHexString(id);
  }

  /** Keeps the checkpoint for another minute. */
  public synchronized OpenedCheckpoint keepAlive(long id) {
    Pin pin = pins.get(id);
    if (pin == null || pin.description == null) {
      throw new BackupRefusedException(
          Reason.RELEASED,
          "the node has released the checkpoint: it has restarted, its disk is nearly full,"
              + " or the reader was silent for a minute");
    }
    pin.lastUsedNanos = clock.nanoTime();
    return pin.description;
  }

  public ByteString read(FileRange range) throws IOException {
    try (DiskFile file = open(range, MAX_READ_BYTES)) {
      ByteBuffer buffer = ByteBuffer.allocate(range.getLength());
      readFully(file, range.getOffset(), buffer);
      return UnsafeByteOperations.unsafeWrap(buffer.array());
    }
  }

  public ByteString sha256(FileRange range) throws IOException {
    try (DiskFile file = open(range, MAX_DIGEST_BYTES)) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
      for (int done = 0; done < range.getLength(); done += BUFFER_BYTES) {
        buffer.clear().limit(Math.min(BUFFER_BYTES, range.getLength() - done));
        readFully(file, range.getOffset() + done, buffer);
        digest.update(buffer.flip());
      }
      return ByteString.copyFrom(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** Opens a file only if the checkpoint lists it, which prevents path traversal. */
  private DiskFile open(FileRange range, int maxBytes) throws IOException {
    int length = range.getLength();
    boolean within =
        keepAlive(range.getCheckpoint()).getFilesList().stream()
            .anyMatch(file ->
                file.getName().equals(range.getName())
                    && range.getOffset() <= file.getSizeBytes() - length);
    if (!within || range.getOffset() < 0 || length < 0 || length > maxBytes) {
      throw new BackupRefusedException(
          Reason.INVALID,
          "expected at most " + maxBytes + " bytes within a file of the checkpoint");
    }
    return disk.open(directory(range.getCheckpoint()) + "/" + range.getName(), Disk.OpenMode.READ);
  }

  private static void readFully(DiskFile file, long position, ByteBuffer buffer)
      throws IOException {
    file.read(position, buffer);
    if (buffer.hasRemaining()) {
      throw new IOException("a file of the checkpoint has become shorter");
    }
  }

  /** Releases the checkpoint, unless it has already been released. */
  public void close(long id) {
    synchronized (this) {
      Pin pin = pins.get(id);
      if (pin == null || pin.description == null) {
        return;
      }
    }
    delete(id);
  }

  /** Releases the idle checkpoints, or all if disk space is low. Must be called frequently. */
  public void expire() throws IOException {
    boolean low = count() > 0 && disk.usableBytes() < minFreeBytes;
    long nowNanos = clock.nanoTime();
    List<Long> expired;
    synchronized (this) {
      expired =
          pins.entrySet().stream()
              .filter(pin -> pin.getValue().description != null)
              .filter(pin -> low || nowNanos - pin.getValue().lastUsedNanos >= IDLE_TIMEOUT_NANOS)
              .map(pin -> pin.getKey())
              .toList();
    }
    for (long id : expired) {
      log.warn(
          "{} is released: {}", directory(id), low ? "the disk runs low" : "its reader is gone");
      delete(id);
    }
  }

  public synchronized int count() {
    return pins.size();
  }

  private void delete(long id) {
    synchronized (this) {
      if (pins.remove(id) == null) {
        return;
      }
    }
    try {
      disk.deleteRecursively(directory(id));
    } catch (IOException e) {
      log.warn("{} stays until the next start", directory(id), e);
    }
  }
}
