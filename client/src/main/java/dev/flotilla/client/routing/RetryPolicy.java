package dev.flotilla.client.routing;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Lets a caller stop a call's retries before the deadline or continue them beyond it, and observe
 * the call's waits and retries. A call is one request to the cluster, with all its attempts. The
 * methods may run on any thread, so they must be fast and thread-safe.
 */
public interface RetryPolicy {
  RetryPolicy UNTIL_DEADLINE = new RetryPolicy() {};

  /**
   * Returns whether to make another attempt after a failed one, or after a wait for a leader or a
   * lock. Returning false ends the call.
   *
   * @param inDoubt whether an earlier attempt may have taken effect
   */
  default boolean mayRetry(boolean inDoubt) {
    return true;
  }

  /** Returns whether to restart a transaction's timeout if its outcome would be unknown. */
  default boolean awaitsOutcome() {
    return false;
  }

  /**
   * Reports an interval that the call spent waiting. As a wait continues, the same time may be
   * reported again.
   *
   * @param group the group that was awaited, or 0 if there is no particular one
   */
  default void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {}

  /** Reports that another transaction's lock on this key has rejected a transaction's attempt. */
  default void onLocked(ByteString key) {}

  /**
   * Returns how often an attempt repeats a step at once because of a lock that is probably being
   * released. It keeps its own locks meanwhile, whatever its age, and reports no {@link #onLocked}.
   */
  default int immediateRetries() {
    return 0;
  }

  /**
   * Returns whether each step of a transaction gets the whole timeout. Otherwise a Commit after a
   * slow Prepare or a wait for a lock may have too little time left, and its outcome be unknown.
   */
  default boolean timesEachStep() {
    return false;
  }

  /**
   * Returns whether a transaction's Resolve may wait briefly, to share the next request's Raft
   * round.
   */
  default boolean delaysResolve() {
    return false;
  }

  /** Returns how long a transaction waits for its Prepares, or 0 for until the deadline. */
  default long prepareTimeoutNanos() {
    return 0;
  }

  /** Offers a way to end the wait for Prepares early, unless the transaction is in doubt. */
  default void onAwaitingPrepares(Runnable stopWaiting) {}

  /** Reports a group that has not prepared within {@link #prepareTimeoutNanos}. */
  default void onPrepareTimeout(int group) {}

  /** Reports how long a group took for a successful step of a transaction, even a late one. */
  default void onStepSucceeded(int group, long tookNanos) {}

  /** Called for each attempt after the first. */
  default void onRetry() {}

  /** Returns the span under which a balancer should trace the call, or null if there is none. */
  default @Nullable TraceParent traceParent() {
    return null;
  }

  /** Returns how often a long poll checks that its leader is neither frozen nor cut off. */
  default long pollCheckNanos() {
    return 1_000_000_000L;
  }
}
