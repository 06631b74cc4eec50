package dev.flotilla.raft;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;

/**
 * The counters and gauges of one replica. The node's event loop and the state machine's thread
 * write them, and any thread may read them.
 */
public final class GroupMetrics {
  public final AtomicLong leaderChanges = new AtomicLong();
  public final AtomicLong heartbeatsSent = new AtomicLong();
  public final AtomicLong heartbeatsAcked = new AtomicLong();

  /**
   * The number of proposals with the outcome APPLIED. The next two fields count NOT_APPLIED and
   * UNKNOWN.
   */
  public final AtomicLong proposalsApplied = new AtomicLong();

  public final AtomicLong proposalsNotApplied = new AtomicLong();
  public final AtomicLong proposalsUnknown = new AtomicLong();

  /** The number of commands applied, as a leader or as a follower. */
  public final AtomicLong commandsApplied = new AtomicLong();

  /** The number of queries that the state machine has answered. */
  public final AtomicLong reads = new AtomicLong();

  public final AtomicLong snapshotsTaken = new AtomicLong();
  public final AtomicLong snapshotsSent = new AtomicLong();
  public final AtomicLong snapshotsFailed = new AtomicLong();
  public final AtomicLong snapshotsInstalled = new AtomicLong();
  public final AtomicLong compactions = new AtomicLong();

  /** Whether committed entries wait for disk space. */
  public final AtomicBoolean waitsForSpace = new AtomicBoolean();

  /** The time from proposing an entry until it is committed. */
  public final DurationStat commit = new DurationStat();

  /** The duration of each call of the state machine's {@code apply} method. */
  public final DurationStat apply = new DurationStat();

  /** The duration of each flush of the state machine to disk. */
  public final DurationStat flush = new DurationStat();

  /** The time that the state machine takes to write each checkpoint (the files of a snapshot). */
  public final DurationStat checkpoint = new DurationStat();

  /** The duration of each installation of a snapshot. */
  public final DurationStat install = new DurationStat();

  private final IntSupplier pendingRequests;

  public GroupMetrics(IntSupplier pendingRequests) {
    this.pendingRequests = pendingRequests;
  }

  /** Returns the number of requests that have been accepted but not yet answered. */
  public int pendingRequests() {
    return pendingRequests.getAsInt();
  }
}
