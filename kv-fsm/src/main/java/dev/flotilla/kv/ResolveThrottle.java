package dev.flotilla.kv;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Resolve;

/**
 * A token bucket that throttles the Resolve steps of large transactions, so that a mass deletion
 * does not produce events faster than the keys' watchers can receive them. It runs on the leader,
 * because Resolves come from both the transaction's coordinator and the lock resolver. No log
 * entry's result depends on the throttle. Thread-safe.
 */
final class ResolveThrottle {
  /** The message rate that all groups share. */
  private static final int MESSAGES_PER_SECOND = 10_000;

  /** The burst, as time at the full rate. It fits into a subscriber's buffer, so few must wait. */
  private static final long BURST_MILLIS = 10_000;

  private static final long COORDINATOR_ACTIVE_MILLIS = 1_000;

  /** The time by which all charged messages will have been sent at the allowed rate. */
  private long drainedAtMillis;

  private long coordinatorUntilMillis;
  private volatile boolean isActive;

  /** Charges a Resolve's watch messages. The group's slots determine its share of the rate. */
  synchronized void add(long messages, int ownedSlots, long nowMillis) {
    long millis = 1_000 * messages * Slots.COUNT / Math.max(1, ownedSlots) / MESSAGES_PER_SECOND;
    // A group with few slots has a low rate. Cap the charge, or the next Resolve could be delayed
    // until the coordinator times out.
    drainedAtMillis = Math.max(drainedAtMillis, nowMillis) + Math.min(millis, BURST_MILLIS / 2);
    isActive |= drainedAtMillis - nowMillis > BURST_MILLIS;
  }

  /**
   * Blocks the resolver's steps while a coordinator is active. The coordinator sends one step at a
   * time, so that other clients' requests run in between, and the resolver would fill those gaps.
   */
  synchronized void recordCoordinatorStep(long nowMillis) {
    coordinatorUntilMillis = nowMillis + COORDINATOR_ACTIVE_MILLIS;
    isActive = true;
  }

  boolean isActive() {
    return isActive;
  }

  synchronized boolean shouldDelay(Command command, long nowMillis) {
    boolean exceedsBurst = drainedAtMillis - nowMillis > BURST_MILLIS;
    isActive = exceedsBurst || nowMillis < coordinatorUntilMillis;
    Resolve resolve = command.getResolve();
    // A coordinator always sets maxRecords, and the resolver never does.
    boolean fromResolver = resolve.getMaxRecords() == 0;
    // Only large transactions, which have a reserved ballot, are delayed.
    return resolve.getAttempt().getBallot() == TxnLimits.LARGE_BALLOT
        && (fromResolver ? isActive : exceedsBurst);
  }
}
