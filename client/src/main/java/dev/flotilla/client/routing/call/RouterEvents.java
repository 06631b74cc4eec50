package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;

/** Receives the router's metrics events. Called on the hot path, from any thread; must be fast. */
public interface RouterEvents {
  RouterEvents NONE = new RouterEvents() {};

  /** Records that a request found its group's leader in the cache. */
  default void leaderCacheHit(int group) {}

  /** Records that a request had to wait for leader discovery. */
  default void leaderCacheMiss(int group) {}

  /** Records that a node rejected a request because it does not lead or does not own the slot. */
  default void redirected(int group) {}

  default void retried(int group, RetryReason reason) {}

  /** Records that an attempt must wait for this router's other attempts on the same keys. */
  default void attemptQueued() {}

  /** Records the start of a transaction attempt, whether the first or a retry. */
  default void attemptBegun() {}

  /**
   * Records the end of a transaction. The transaction and each of its requests are also reported to
   * {@link #finished}.
   */
  default void transactionEnded(TxnPath path, KvAnswer answer) {}

  /** Records the end of a request that was sent or that waited for a leader. */
  default void finished(Op op, GroupAnswer answer, long durationNanos) {}

  /** Records a request that was rejected unsent. It must not count in latency metrics. */
  default void refused(Op op, KvAnswer.Failed answer) {}
}
