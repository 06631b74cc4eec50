package dev.flotilla.raft.log;

import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The segmented write-ahead log that all Raft groups of a node share, so that one fsync covers them
 * all. Records are written in checksummed batches, and each segment begins with a checkpoint that
 * summarizes all groups. The first I/O failure poisons the log, so that later calls throw. The
 * package description explains recovery. This class is not thread-safe, except for its counters.
 */
public final class WriteAheadLog implements AutoCloseable {
  /** Initial size of the first segment. Small, so that startup does not wait for zero-filling. */
  private static final long FIRST_ALLOCATION_BYTES = 256 << 10;

  /**
   * The records of one sync all go to one segment, so they may overrun its size. The segment size
   * divided by this is preallocated for the overrun.
   */
  private static final int SLACK_DIVISOR = 16;

  /** A failed preallocation is retried after writing the segment size divided by this. */
  private static final int RETRY_DIVISOR = 8;

  private final WalOptions options;
  private final SegmentAllocator allocator;
  private final SegmentMarker marker;
  private final ReservedSpace reservedSpace;
  private final NavigableMap<Long, Segment> segments;
  private final BatchWriter writer;
  private final EntryReader reader;
  private final SortedMap<Integer, GroupState> states;
  private final SortedMap<Integer, GroupLog> groups = new TreeMap<>();
  private final AtomicLong syncs = new AtomicLong();
  private final AtomicLong writtenBytes = new AtomicLong();

  /** Whether entries became obsolete since the last search for unused segments. */
  private boolean reclaimable = true;

  /** The active segment's size at which the next one is prepared. */
  private long prepareAt;

  /** The first failure. It is never cleared, as a failed fsync cannot be retried (hazard H32). */
  private @Nullable IOException failure;

  private WriteAheadLog(
      WalOptions options,
      SegmentAllocator allocator,
      SegmentMarker marker,
      ReservedSpace reservedSpace,
      NavigableMap<Long, Segment> segments,
      BatchWriter writer,
      SortedMap<Integer, GroupState> states) {
    this.options = options;
    this.allocator = allocator;
    this.marker = marker;
    this.reservedSpace = reservedSpace;
    this.segments = segments;
    this.writer = writer;
    this.states = states;
    this.reader = new EntryReader(segments, writer);
    this.prepareAt = options.segmentBytes() / 2;
    this.writtenBytes.set(writer.writtenBytes());
    states.forEach((group, state) -> groups.put(group, new GroupLog(this, state, writer, reader)));
  }

  /** Opens a log whose background work runs on the calling thread. */
  public static WriteAheadLog open(
      Disk disk, String directory, LogIdentity identity, WalOptions options) throws IOException {
    return open(disk, directory, identity, options, BackgroundWork.INLINE);
  }

  /**
   * Opens the log in {@code directory}, creating it when the directory holds none, and recovers: a
   * torn tail is truncated, and damage before it is an error. Every start begins a new segment.
   *
   * @param background creates and deletes segments; must outlive the log
   * @throws LogDamagedException when damaged records may have been acknowledged (hazard H34)
   * @throws ForeignLogException when the log belongs to another node or data directory (hazard H50)
   */
  public static WriteAheadLog open(
      Disk disk,
      String directory,
      LogIdentity identity,
      WalOptions options,
      BackgroundWork background)
      throws IOException {
    LogRecovery recovery = new LogRecovery(disk, directory, identity);
    recovery.run();
    SegmentAllocator allocator = new SegmentAllocator(disk, directory, identity, background);
    Segment active = null;
    boolean unwritten = true;
    try {
      active =
          allocator.create(
              recovery.nextSequence(), Math.min(options.segmentBytes(), FIRST_ALLOCATION_BYTES));
      LogReplay replay = recovery.replay();
      ReservedSpace reservedSpace = new ReservedSpace(disk, directory, options, background);
      BatchWriter writer =
          new BatchWriter(
              options, active, recovery.nextBatch(), recovery.previousCrc(), reservedSpace);
      writer.startSegment(active, replay.groups().values());
      // If the previous process died during its last sync, that sync's records may exist only in
      // the kernel's cache. So they are copied to the new segment; see LogRecovery.
      replay.moveTo(active, writer, recovery.lastSyncRecords());
      replay.finish(directory);
      unwritten = false;
      writer.sync();
      SegmentMarker marker = new SegmentMarker(disk, directory);
      marker.moveTo(active);
      disk.syncDirectory(directory);
      NavigableMap<Long, Segment> segments = new TreeMap<>();
      for (Segment segment : recovery.dropMovedTail()) {
        segments.put(segment.sequence, segment);
      }
      segments.put(active.sequence, active);
      WriteAheadLog log =
          new WriteAheadLog(
              options, allocator, marker, reservedSpace, segments, writer, replay.groups());
      log.reclaim();
      return log;
    } catch (IOException | RuntimeException e) {
      recovery.close(e);
      if (active != null) {
        allocator.abandon(active, unwritten, e);
      }
      throw e;
    }
  }

  /**
   * Returns whether the directory holds a log, even a damaged one that {@link LogRepair} has not
   * finished replacing. A node that once had a log and finds none has lost it.
   */
  public static boolean exists(Disk disk, String directory) throws IOException {
    return LogRepair.isReplacing(disk, directory)
        || disk.list(directory).stream()
            .anyMatch(name -> LogFormat.isSegmentName(name) || LogFormat.isMarkerName(name));
  }

  /** Reserves disk space for a write that finds the disk full; see {@link ReservedSpace}. */
  public void reserveSpace() {
    reservedSpace.request();
  }

  public Set<Integer> groups() {
    return Collections.unmodifiableSet(new TreeSet<>(groups.keySet()));
  }

  public Optional<GroupLog> group(int group) {
    return Optional.ofNullable(groups.get(group));
  }

  /**
   * Creates a group's log, which begins after {@code base}: index 0 with the bootstrap membership,
   * or a snapshot's position. Durable after {@link #sync()}.
   */
  public GroupLog create(int group, SnapshotMeta base) {
    checkUsable();
    if (groups.containsKey(group)) {
      throw new IllegalStateException("group " + group + " exists already");
    }
    try {
      writer.putBase(RecordType.CREATE, group, base);
    } catch (IOException e) {
      throw poison(e);
    }
    GroupState state = new GroupState(group, base);
    GroupLog created = new GroupLog(this, state, writer, reader);
    states.put(group, state);
    groups.put(group, created);
    return created;
  }

  /** Removes a group. Its {@link GroupLog} must not be used afterwards. */
  public void remove(int group) {
    checkUsable();
    if (states.remove(group) == null) {
      throw new IllegalStateException("group " + group + " does not exist");
    }
    groups.remove(group);
    reclaimable = true;
    try {
      writer.putRemove(group);
    } catch (IOException e) {
      throw poison(e);
    }
  }

  public boolean isDirty() {
    return writer.isDirty();
  }

  /**
   * Writes and fsyncs everything buffered, if anything. After the first failure this and every
   * later call throws (hazard H32), and the process must end.
   */
  public void sync() throws IOException {
    if (failure != null) {
      throw new IOException("the log failed before", failure);
    }
    if (!writer.isDirty()) {
      return;
    }
    try {
      writer.sync();
      marker.moveTo(writer.segment());
      syncs.incrementAndGet();
      writtenBytes.set(writer.writtenBytes());
      reclaim();
      rollSegmentIfDue();
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  /**
   * Throws if the disk failed while segments were created or deleted in the background. This
   * poisons the log like a failed sync. Cheap enough to be called often.
   */
  public void checkBackground() throws IOException {
    try {
      allocator.checkFailure();
    } catch (IOException e) {
      failure = failure == null ? e : failure;
      throw e;
    }
  }

  /**
   * Returns whether no batch has been written since the last sync. Only a later batch proves to
   * recovery that a sync completed, because each batch records which earlier ones were synced.
   * Without that proof, recovery would mistake damage to the last sync's batches for a torn write,
   * and truncate them. {@link #seal()} or the next sync provides the proof.
   */
  public boolean isUnsealed() {
    return failure == null && !writer.isDirty() && !writer.isSealed();
  }

  /**
   * Writes a batch that proves that the last sync completed (hazard H34), without syncing it. Only
   * an idle log needs this: under steady writes, each sync proves the one before.
   */
  public void seal() throws IOException {
    if (!isUnsealed()) {
      return;
    }
    try {
      writer.seal();
      writtenBytes.set(writer.writtenBytes());
    } catch (IOException e) {
      if (DiskFullException.isCauseOf(e)) {
        // The proof is optional, and the next batch is written to the same place.
        return;
      }
      failure = e;
      throw e;
    }
  }

  /** Returns the bytes written to all segments on disk, without unused preallocated space. */
  public long sizeBytes() {
    long bytes = 0;
    for (Segment segment : segments.values()) {
      bytes += segment.end();
    }
    return bytes;
  }

  /**
   * Returns whether this segment must be deleted for the log to shrink by {@code bytes}. Always
   * false for the active segment, which no compaction can free.
   */
  boolean blocksReclaim(long sequence, long bytes) {
    return sequence != writer.segment().sequence
        && segments.headMap(sequence).values().stream().mapToLong(Segment::end).sum() < bytes;
  }

  /**
   * Returns the group whose entries prevent the oldest segment from being deleted. Compacting that
   * group's log frees space (hazard H53).
   */
  public Optional<Integer> groupHoldingOldestSegment() {
    GroupState holder = null;
    for (GroupState state : states.values()) {
      if (!state.entries().isEmpty()
          && (holder == null
              || state.entries().firstLocation() < holder.entries().firstLocation())) {
        holder = state;
      }
    }
    if (holder == null
        || LogPointer.sequence(holder.entries().firstLocation()) == writer.segment().sequence) {
      return Optional.empty();
    }
    return Optional.of(holder.group);
  }

  public long syncs() {
    return syncs.get();
  }

  /** Returns the bytes written since start, padding included. Callable from any thread. */
  public long writtenBytes() {
    return writtenBytes.get();
  }

  /** Closes the files without syncing, once background work on them has ended. */
  @Override
  public void close() throws IOException {
    if (failure == null) {
      failure = new IOException("the log is closed");
    }
    allocator.close();
    for (Segment segment : segments.values()) {
      segment.file.close();
    }
  }

  /**
   * Deletes segments that no group needs. Called when everything in memory and the active segment's
   * checkpoint are on disk, so that no crash can bring back a state that needs them.
   */
  private void reclaim() {
    if (!reclaimable) {
      return;
    }
    reclaimable = false;
    long oldestNeeded = writer.segment().sequence;
    for (GroupState state : states.values()) {
      if (!state.entries().isEmpty()) {
        oldestNeeded = Math.min(oldestNeeded, LogPointer.sequence(state.entries().firstLocation()));
      }
    }
    while (segments.firstKey() < oldestNeeded) {
      allocator.deleteAsync(segments.pollFirstEntry().getValue());
    }
  }

  /** Prepares the next segment when this one is half full; switches to it when this one is full. */
  private void rollSegmentIfDue() throws IOException {
    Segment active = writer.segment();
    allocator.setDueFraction(2.0 * active.end() / options.segmentBytes() - 1);
    if (active.end() >= prepareAt) {
      reservedSpace.reserve();
      long slack = options.segmentBytes() / SLACK_DIVISOR;
      allocator.prepare(
          active.sequence + 1, LogFormat.align(options.segmentBytes() + slack), active.zeroFill());
      prepareAt = active.end() + Math.max(1, options.segmentBytes() / RETRY_DIVISOR);
    }
    if (active.end() < options.segmentBytes()) {
      return;
    }
    // At twice the segment size, block until the background thread has the next segment ready.
    Optional<Segment> next = allocator.take(active.end() >= 2 * options.segmentBytes());
    if (next.isPresent()) {
      segments.put(next.get().sequence, next.get());
      writer.startSegment(next.get(), states.values());
      prepareAt = options.segmentBytes() / 2;
      reclaimable = true;
    }
  }

  /** Makes the next sync look for unused segments, because entries have become obsolete. */
  void markReclaimable() {
    reclaimable = true;
  }

  void checkUsable(GroupState state) {
    checkUsable();
    if (states.get(state.group) != state) {
      throw new IllegalStateException("group " + state.group + " was removed");
    }
  }

  void checkUsable() {
    if (failure != null) {
      throw new UncheckedIOException(new IOException("the log failed before", failure));
    }
  }

  UncheckedIOException poison(IOException cause) {
    failure = cause;
    return new UncheckedIOException(cause);
  }
}
