package dev.flotilla.raft.replica;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.log.GroupLog;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to compact one group's log, and up to which entry. Every replica compacts once it
 * has applied a configured number of bytes or entries, so that its disk does not fill (hazards H52
 * and H53 in docs/internals/hazards.md).
 *
 * <p>First the state machine is flushed. Then the log is compacted up to the flushed position,
 * minus a reserve for slow followers, but not past an entry that a backup agent still needs. If the
 * node's WAL exceeds its size limit, even those entries may be dropped ({@link #dropRetention}).
 */
final class CompactionPolicy {
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** A transfer is assumed to get the node's shared snapshot rate limit divided by this. */
  private static final int RATE_LIMIT_DIVISOR = 8;

  private static final long SLOW_TRANSFER_BYTES_PER_SECOND = 8 << 20;
  private static final long MAX_TRANSFER_SECONDS = 7 * 24 * 3_600;

  private final long compactBytes;
  private final long compactEntries;
  private final long followerReserveBytes;

  /** The number of entries applied since the last flush for compaction. */
  private long entries;

  private long bytes;
  private boolean flushing;
  private boolean forced;

  /** The counts when the current flush started. */
  private long entriesAtFlush;

  private long bytesAtFlush;
  private long notBeforeNanos;

  /** The index up to which no entries are retained for backup agents. */
  private long retentionFloor;

  private long requestedIndex;

  CompactionPolicy(NodeOptions.Limits limits, GroupLog log, long nowNanos) {
    notBeforeNanos = nowNanos;
    compactBytes = limits.compactBytes();
    compactEntries = limits.compactEntries();
    followerReserveBytes = limits.keepBytes();
    entries = log.lastIndex() - log.base().index();
    bytes = log.sizeBytes();
  }

  /**
   * Returns how long the transfer of a snapshot may take, rounded down to whole seconds. The {@code
   * rateLimit} is in bytes per second, or 0 if there is none.
   */
  static long transferNanos(long snapshotBytes, long rateLimit) {
    long bytesPerSecond =
        rateLimit == 0
            ? SLOW_TRANSFER_BYTES_PER_SECOND
            : Math.clamp(rateLimit / RATE_LIMIT_DIVISOR, 1, SLOW_TRANSFER_BYTES_PER_SECOND);
    return TimeUnit.SECONDS.toNanos(Math.min(snapshotBytes / bytesPerSecond, MAX_TRANSFER_SECONDS));
  }

  void onApplied(long count, long size) {
    entries += count;
    bytes += size;
  }

  boolean isDue(long nowNanos) {
    return mayFlush(nowNanos) && (bytes >= compactBytes || entries >= compactEntries);
  }

  boolean mayFlush(long nowNanos) {
    return !flushing && nowNanos - notBeforeNanos >= 0;
  }

  void onFlushFailed(long nowNanos) {
    flushing = false;
    forced = false;
    entries += entriesAtFlush;
    bytes += bytesAtFlush;
    notBeforeNanos = nowNanos + RETRY_NANOS;
  }

  /** Records the start of a flush. A forced one keeps no reserve, because the WAL must shrink. */
  void beginFlush(boolean force) {
    flushing = true;
    forced = force;
    entriesAtFlush = entries;
    bytesAtFlush = bytes;
    entries = 0;
    bytes = 0;
  }

  boolean isForced() {
    return forced;
  }

  /** Stops retaining the entries up to {@code index}, even if they are not archived. */
  void dropRetention(long index) {
    retentionFloor = index;
    // Makes a compaction due.
    bytes = Math.max(bytes, compactBytes);
  }

  /** Returns the index after which entries are retained, given the agents' archived index. */
  long retainedAfter(long archived) {
    return Math.max(archived, retentionFloor);
  }

  /** Returns the index up to which to compact, once {@code flushedIndex} is durable. */
  long endFlush(long flushedIndex, GroupLog log, long archived) {
    flushing = false;
    requestedIndex = Math.min(indexBeforeReserve(flushedIndex, log), retainedAfter(archived));
    return requestedIndex;
  }

  /**
   * Returns whether the last compaction was forced but has not happened yet, because compaction
   * waits while a snapshot is being sent to a follower. Another flush would then free nothing.
   */
  boolean isForcedCompactionPending(GroupLog log) {
    return forced && log.base().index() < requestedIndex;
  }

  private long indexBeforeReserve(long flushedIndex, GroupLog log) {
    if (forced) {
      return flushedIndex;
    }
    long entryCount = log.lastIndex() - log.base().index();
    if (entryCount <= 0 || followerReserveBytes <= 0) {
      return flushedIndex;
    }
    // Entries differ in size; the mean is accurate enough for a reserve.
    long meanBytes = Math.max(1, log.sizeBytes() / entryCount);
    return Math.min(flushedIndex, log.lastIndex() - followerReserveBytes / meanBytes);
  }
}
