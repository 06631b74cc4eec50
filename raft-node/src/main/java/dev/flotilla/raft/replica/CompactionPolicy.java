package dev.flotilla.raft.replica;

import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.log.GroupLog;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to compact one group's log, and up to which entry. The limits, in bytes and entries
 * (H53), also hold for followers, because their disks fill as well (H52).
 *
 * <p>First the state machine is flushed. Then the log is cut at the flushed position, minus a
 * reserve for slow followers, and never after an entry that a backup agent lacks. The limit of the
 * node's log overrides that, see {@link #giveUp}.
 */
final class CompactionPolicy {
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** All snapshots of a node share its rate limit, so one counts on only this part of it. */
  private static final int RATE_LIMIT_DIVISOR = 8;

  private static final long SLOW_TRANSFER_BYTES_PER_SECOND = 8 << 20;
  private static final long MAX_TRANSFER_SECONDS = 7 * 24 * 3_600;

  private final long compactBytes;
  private final long compactEntries;
  private final long keepBytes;

  /** Applied since the last flush for compaction. */
  private long entries;

  private long bytes;
  private boolean flushing;
  private boolean forced;

  /** The counts when the current flush started. */
  private long entriesAtFlush;

  private long bytesAtFlush;
  private long notBeforeNanos;

  /** No entry up to this index is kept for an agent. */
  private long givenUpIndex;

  /** Where the last compaction asked to cut the log. */
  private long requestedIndex;

  CompactionPolicy(NodeOptions.Limits limits, GroupLog log, long nowNanos) {
    notBeforeNanos = nowNanos;
    compactBytes = limits.compactBytes();
    compactEntries = limits.compactEntries();
    keepBytes = limits.keepBytes();
    entries = log.lastIndex() - log.base().index();
    bytes = log.sizeBytes();
  }

  /**
   * How long a snapshot of this size may take to arrive, in whole seconds.
   *
   * @param rateLimit bytes per second; 0 = none
   */
  static long transferNanos(long snapshotBytes, long rateLimit) {
    long bytesPerSecond =
        rateLimit == 0
            ? SLOW_TRANSFER_BYTES_PER_SECOND
            : Math.clamp(rateLimit / RATE_LIMIT_DIVISOR, 1, SLOW_TRANSFER_BYTES_PER_SECOND);
    return TimeUnit.SECONDS.toNanos(Math.min(snapshotBytes / bytesPerSecond, MAX_TRANSFER_SECONDS));
  }

  void applied(long count, long size) {
    entries += count;
    bytes += size;
  }

  boolean isDue(long nowNanos) {
    return mayFlush(nowNanos) && (bytes >= compactBytes || entries >= compactEntries);
  }

  boolean mayFlush(long nowNanos) {
    return !flushing && nowNanos - notBeforeNanos >= 0;
  }

  /** The flush failed because the disk is full. */
  void failed(long nowNanos) {
    flushing = false;
    forced = false;
    entries += entriesAtFlush;
    bytes += bytesAtFlush;
    notBeforeNanos = nowNanos + RETRY_NANOS;
  }

  /** A flush starts. {@code force}: the node's log is over its limit, so no reserve is kept. */
  void begin(boolean force) {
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

  /** The entries up to {@code index} must go, whether the agents have them or not. */
  void giveUp(long index) {
    givenUpIndex = index;
    // Makes a compaction due.
    bytes = Math.max(bytes, compactBytes);
  }

  /** The entries after the result are kept for agents that have all up to {@code archived}. */
  long keptAfter(long archived) {
    return Math.max(archived, givenUpIndex);
  }

  /** Returns where to cut the log, once the state up to {@code flushedIndex} is durable. */
  long end(long flushedIndex, GroupLog log, long archived) {
    flushing = false;
    requestedIndex = Math.min(beforeReserve(flushedIndex, log), keptAfter(archived));
    return requestedIndex;
  }

  /**
   * Returns whether the last compaction was forced and still waits for a follower's snapshot.
   * Another flush would then free nothing.
   */
  boolean isForcedCompactionPending(GroupLog log) {
    return forced && log.base().index() < requestedIndex;
  }

  private long beforeReserve(long flushedIndex, GroupLog log) {
    if (forced) {
      return flushedIndex;
    }
    long held = log.lastIndex() - log.base().index();
    if (held <= 0 || keepBytes <= 0) {
      return flushedIndex;
    }
    // Entries differ in size; the mean is accurate enough for a reserve.
    long meanBytes = Math.max(1, log.sizeBytes() / held);
    return Math.min(flushedIndex, log.lastIndex() - keepBytes / meanBytes);
  }
}
