package dev.flotilla.raft.request;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A node's limit on requests, from arrival to reply, wherever they wait. Thread-safe.
 *
 * <p>It counts bytes. A request counts at least {@code maxBytes / maxRequests}, which also limits
 * their number. The node holds twice {@code maxBytes}, and a group may hold as much as remains
 * free. One group without a quorum thus gets {@code maxBytes}, two get two thirds of that each, and
 * the others still find room (H52).
 */
public final class InflightLimit {
  private final long nodeBytes;
  private final long minRequestBytes;
  private final AtomicLong heldBytes = new AtomicLong();

  /**
   * @param maxRequests of one group
   * @param maxBytes of one group
   */
  public InflightLimit(int maxRequests, long maxBytes) {
    this.nodeBytes = Math.multiplyExact(2, maxBytes);
    this.minRequestBytes = Math.max(1, maxBytes / maxRequests);
  }

  /** The requests of one group. */
  public final class Share {
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    /** Counts first and checks afterwards, so that concurrent callers cannot exceed the limit. */
    boolean tryAdd(int size) {
      long cost = Math.max(size, minRequestBytes);
      // An idle group always takes one request, so that no other groups can stop it.
      boolean idle = requests.getAndIncrement() == 0;
      long held = bytes.addAndGet(cost);
      long free = nodeBytes - heldBytes.addAndGet(cost);
      if (held <= free || idle) {
        return true;
      }
      remove(size);
      return false;
    }

    void remove(int size) {
      long cost = Math.max(size, minRequestBytes);
      requests.decrementAndGet();
      bytes.addAndGet(-cost);
      heldBytes.addAndGet(-cost);
    }

    public int requests() {
      return requests.get();
    }
  }

  /** Creates the share of one more group. */
  public Share newShare() {
    return new Share();
  }
}
