package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;

/**
 * Receives the router's events, for metrics. Called on the hot path, from any thread; must be fast.
 */
public interface RouterEvents {
  RouterEvents NONE = new RouterEvents() {};

  /** A request found its group's leader in the cache. */
  default void leaderCacheHit(int group) {}

  /** A request had to wait for its group's leader to be found. */
  default void leaderCacheMiss(int group) {}

  /** A node refused a request because it is not the leader or does not own the slot. */
  default void redirected(int group) {}

  default void retried(int group, RetryReason reason) {}

  /** An attempt of a transaction has to wait for others of this router that have its keys. */
  default void attemptQueued() {}

  /** A transaction begins to lock or to commit, for the first time or anew. */
  default void attemptBegun() {}

  /** A transaction was answered. It is also reported to {@link #finished}, as are its steps. */
  default void transactionEnded(TxnPath path, KvAnswer answer) {}

  /** A request was answered, after it was sent or waited for a leader. */
  default void finished(Op op, GroupAnswer answer, long durationNanos) {}

  /**
   * A request was refused at once, without being sent. Its duration must not count in latency
   * metrics.
   */
  default void refused(Op op, KvAnswer.Failed answer) {}
}
