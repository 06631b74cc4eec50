package dev.flotilla.raft;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;

/** One replica's counters and gauges. Written by the loop and the applier, read by any thread. */
public final class GroupMetrics {
  public final AtomicLong leaderChanges = new AtomicLong();
  public final AtomicLong heartbeatsSent = new AtomicLong();
  public final AtomicLong heartbeatsAcked = new AtomicLong();

  /** Commands answered APPLIED; the next two count NOT_APPLIED and UNKNOWN. */
  public final AtomicLong proposalsApplied = new AtomicLong();

  public final AtomicLong proposalsNotApplied = new AtomicLong();
  public final AtomicLong proposalsUnknown = new AtomicLong();

  /** Commands applied, also as a follower. */
  public final AtomicLong commandsApplied = new AtomicLong();

  /** Queries answered from the state machine. */
  public final AtomicLong reads = new AtomicLong();

  public final AtomicLong snapshotsTaken = new AtomicLong();
  public final AtomicLong snapshotsSent = new AtomicLong();
  public final AtomicLong snapshotsFailed = new AtomicLong();
  public final AtomicLong snapshotsInstalled = new AtomicLong();
  public final AtomicLong compactions = new AtomicLong();

  /** Whether committed entries wait for disk space. */
  public final AtomicBoolean waitsForSpace = new AtomicBoolean();

  public final DurationStat commit = new DurationStat();

  /** One call of the state machine's apply. */
  public final DurationStat apply = new DurationStat();

  public final DurationStat flush = new DurationStat();
  public final DurationStat checkpoint = new DurationStat();
  public final DurationStat install = new DurationStat();

  private final IntSupplier pendingRequests;

  public GroupMetrics(IntSupplier pendingRequests) {
    this.pendingRequests = pendingRequests;
  }

  /** Requests accepted and not yet answered. */
  public int pendingRequests() {
    return pendingRequests.getAsInt();
  }
}
