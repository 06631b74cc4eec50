package dev.flotilla.common.task;

import java.util.Locale;

/**
 * A kind of background work: work that a node does unasked or in bulk, in short steps that its
 * {@link NodeBudget} paces. Freezing slots and releasing locks are never background work, because
 * other clients wait for them.
 */
public enum BackgroundKind {
  /** Removing expired keys and deleted collections, and counting a new quota. */
  CLEANUP(0, 0),
  /** Removing an MVCC store's history and leases. Physical compactions and locks wait for it. */
  HISTORY(0.5, 0),
  /**
   * Removing expired hash fields. A step only lists the hashes, and a balancer then writes them, so
   * the step's cost is estimated.
   */
  FIELD_EXPIRY(0, 5_000_000),
  /**
   * Evicting keys from a cache. Only the search for victims is held back, so that they are still
   * unused when they are deleted. The cost of both is estimated.
   */
  EVICTION(0, 4_000_000),
  /** Measuring, copying, verifying and deleting the slots of a move. */
  MOVE(0, 0),
  /** Adding up the sizes of keys. */
  SIZE_SCAN(0, 0),
  /** Locking and storing the writes of a large command, for which its client waits. */
  LARGE_COMMAND(0.25, 0),
  /** Sending the files of snapshots and backups. */
  FILE_COPY(0, 0);

  /** The least share of the time, whatever is configured. */
  final double leastShare;

  final long leastStepNanos;

  BackgroundKind(double leastShare, long leastStepNanos) {
    this.leastShare = leastShare;
    this.leastStepNanos = leastStepNanos;
  }

  /**
   * Returns the share below which this kind never falls, given the configured one. Moves get up to
   * a tenth more, because they read every record several times, and an operator waits for them.
   */
  double leastShareAbove(double floor) {
    return this == MOVE ? floor + Math.min(floor, 0.1) : Math.max(floor, leastShare);
  }

  /** Returns whether the work makes room on a disk, and so is urgent when that is filling up. */
  public boolean freesSpace() {
    return switch (this) {
      case CLEANUP, HISTORY, FIELD_EXPIRY, EVICTION, MOVE -> true;
      case SIZE_SCAN, LARGE_COMMAND, FILE_COPY -> false;
    };
  }

  /** Returns the name in metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
