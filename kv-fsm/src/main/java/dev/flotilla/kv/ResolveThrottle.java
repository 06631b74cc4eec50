package dev.flotilla.kv;

import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.slot.Slots;

/**
 * Slows the Resolves of large transactions down while watchers receive deletes, so that a
 * subscriber keeps up. It is a token bucket in the leader, because both the coordinator and the
 * resolver send such steps. No entry's result depends on it. Thread-safe.
 */
final class ResolveThrottle {
  /** The message rate that all groups share. */
  private static final int MESSAGES_PER_SECOND = 10_000;

  /** The messages of this time fit a subscriber's buffer, so most transactions never wait. */
  private static final long BURST_MILLIS = 10_000;

  private static final long COORDINATOR_MILLIS = 1_000;

  private long drainedAtMillis;
  private long coordinatorUntilMillis;
  private volatile boolean isActive;

  /**
   * @param ownedSlots gives this group's share of the rate
   */
  synchronized void add(long messages, int ownedSlots, long nowMillis) {
    long millis = 1_000 * messages * Slots.COUNT / Math.max(1, ownedSlots) / MESSAGES_PER_SECOND;
    // A group with few slots must still go on before its coordinator gives up.
    drainedAtMillis = Math.max(drainedAtMillis, nowMillis) + Math.min(millis, BURST_MILLIS / 2);
    isActive |= drainedAtMillis - nowMillis > BURST_MILLIS;
  }

  /** Keeps the resolver away while a coordinator is at work, because only that one pauses. */
  synchronized void noteCoordinator(long nowMillis) {
    coordinatorUntilMillis = nowMillis + COORDINATOR_MILLIS;
    isActive = true;
  }

  boolean isActive() {
    return isActive;
  }

  synchronized boolean delays(Command command, long nowMillis) {
    boolean isAhead = drainedAtMillis - nowMillis > BURST_MILLIS;
    isActive = isAhead || nowMillis < coordinatorUntilMillis;
    Resolve resolve = command.getResolve();
    boolean isOfResolver = resolve.getMaxRecords() == 0;
    return resolve.getAttempt().getBallot() == TxnLimits.LARGE_BALLOT
        && (isOfResolver ? isActive : isAhead);
  }
}
