package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.raft.NodeEvents;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.env.Disk;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors free disk space, and keeps a reserve for the Raft log. When free space is below the
 * reserve, leaders accept only commands that free space, which leaves space for votes, compaction
 * and snapshots. Below a quarter of the reserve, leaders refuse all commands and followers ignore
 * appends that contain commands; followers still vote, and catch up when space is available. Free
 * space is measured at most once per second, or every 50 ms when little is left.
 */
public final class DiskSpaceMonitor {
  private static final Logger log = LoggerFactory.getLogger(DiskSpaceMonitor.class);
  private static final long INTERVAL_NANOS = 1_000_000_000L;
  private static final long SHORT_INTERVAL_NANOS = 50_000_000L;

  /** Below this multiple of the reserve, the disk could fill up within a second. */
  private static final int FAST_POLL_FACTOR = 4;

  private static final int CRITICAL_DIVISOR = 4;

  /**
   * The multiple of the reserve below which free space counts as low. A leader whose disk is full
   * transfers its leadership, but not to a node that is low on space. That node would soon be full
   * too, and would pass the leadership on again.
   */
  private static final int LOW_FACTOR = 2;

  private final Disk disk;
  private final long reserveBytes;
  private final NodeMetrics metrics;
  private final String node;
  private final NodeEvents events;
  private long usableBytes;
  private boolean measured;
  private long measuredNanos;
  private boolean full;
  private boolean critical;
  private boolean low;
  private long intervalNanos = INTERVAL_NANOS;

  DiskSpaceMonitor(Disk disk, NodeOptions options, NodeMetrics metrics, NodeEvents events) {
    this.disk = disk;
    this.reserveBytes = options.limits().diskReserveBytes();
    this.metrics = metrics;
    this.node = options.name();
    this.events = events;
  }

  /** Returns the free space on the disk, or 0 if it could not be measured. */
  public long usableBytes(long nowNanos) {
    measure(nowNanos);
    return usableBytes;
  }

  public long totalBytes() {
    try {
      return disk.totalBytes();
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns whether leaders refuse commands that need space. */
  public boolean isFull(long nowNanos) {
    measure(nowNanos);
    return full;
  }

  /** Returns whether leaders accept commands that free space only later, like setting a TTL. */
  boolean hasHalfTheReserve(long nowNanos) {
    return usableBytes(nowNanos) >= reserveBytes / 2;
  }

  /** Returns whether leaders refuse all commands, and followers ignore their appends. */
  boolean isCritical(long nowNanos) {
    measure(nowNanos);
    return critical;
  }

  boolean isLow(long nowNanos) {
    measure(nowNanos);
    return low;
  }

  /**
   * Returns whether a follower ignores the message because it appends commands. The effect is that
   * of a lost message: heartbeats keep the follower in its group, and the leader sends the entries
   * again. No-op and membership entries are accepted, because they are small and the group cannot
   * work without them.
   */
  boolean ignores(Message message, long nowNanos) {
    if (!(message instanceof Message.AppendEntries append)) {
      return false;
    }
    for (Entry entry : append.entries()) {
      if (entry.kind() == EntryKind.COMMAND) {
        return isCritical(nowNanos);
      }
    }
    return false;
  }

  private void measure(long nowNanos) {
    if (measured && nowNanos - measuredNanos < intervalNanos) {
      return;
    }
    measured = true;
    measuredNanos = nowNanos;
    try {
      long usable = disk.usableBytes();
      usableBytes = usable;
      boolean nowFull = usable < reserveBytes;
      if (nowFull != full) {
        log.warn(
            "{}: {} bytes left on disk, reserve is {}: {}",
            node,
            usable,
            reserveBytes,
            nowFull ? "refusing commands" : "taking commands again");
        events.publish(
            nowFull ? EventKind.EVENT_KIND_DISK_FULL : EventKind.EVENT_KIND_DISK_AVAILABLE,
            node
                + (nowFull ? " refuses commands: " : " takes commands again: ")
                + usable
                + " bytes are left on its disk, of which "
                + reserveBytes
                + " are kept for the log");
      }
      full = nowFull;
      critical = usable < reserveBytes / CRITICAL_DIVISOR;
      low = usable < LOW_FACTOR * reserveBytes;
      intervalNanos =
          usable < FAST_POLL_FACTOR * reserveBytes ? SHORT_INTERVAL_NANOS : INTERVAL_NANOS;
      metrics.diskFull.set(full);
    } catch (IOException e) {
      // Keep the previous values. The next write to the Raft log detects a broken disk.
      log.warn("{}: free space on disk unknown", node, e);
    }
  }
}
