package dev.flotilla.raft.request;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits one replica's unanswered requests, by number and bytes, wherever they wait. A group
 * without a quorum therefore reaches its own limit and does not fill the node's queue.
 */
public final class InflightLimit {
  private final int maxRequests;
  private final long maxBytes;
  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  public InflightLimit(int maxRequests, long maxBytes) {
    this.maxRequests = maxRequests;
    this.maxBytes = maxBytes;
  }

  /**
   * Only the node's event loop calls this, so the counts cannot grow between check and increment.
   */
  boolean tryAdd(int size) {
    if (requests.get() >= maxRequests || bytes.get() + size > maxBytes) {
      return false;
    }
    requests.incrementAndGet();
    bytes.addAndGet(size);
    return true;
  }

  /** Called by the loop or the applier when a request is answered. */
  void remove(int size) {
    requests.decrementAndGet();
    bytes.addAndGet(-size);
  }

  public int requests() {
    return requests.get();
  }
}
