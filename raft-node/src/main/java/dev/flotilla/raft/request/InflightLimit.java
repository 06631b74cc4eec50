package dev.flotilla.raft.request;

import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Applies backpressure by limiting a node's requests between arrival and reply, wherever they wait.
 * Thread-safe.
 *
 * <p>The limit is in bytes. A request counts as at least {@code maxBytes / maxRequests}, which also
 * limits the number of requests. The node's capacity is twice {@code maxBytes}, and a group may use
 * as much as remains free. One group that is stuck without a quorum thus takes {@code maxBytes},
 * two take two thirds of that each, and capacity remains for the other groups (hazard H52 in
 * docs/internals/hazards.md).
 */
public final class InflightLimit {
  private final long capacityBytes;
  private final long minRequestBytes;
  private final NodeMemory memory;
  private final AtomicLong usedBytes = new AtomicLong();

  /** Creates a limit from the maximum number and total size of a single group's requests. */
  public InflightLimit(int maxRequests, long maxBytes) {
    this(maxRequests, maxBytes, NodeMemory.unlimited());
  }

  /** Creates a limit whose requests must also fit into the pool. */
  public InflightLimit(int maxRequests, long maxBytes, NodeMemory memory) {
    this.memory = memory;
    this.capacityBytes = Math.multiplyExact(2, maxBytes);
    this.minRequestBytes = Math.max(1, maxBytes / maxRequests);
  }

  /** One group's part of an account of the node's memory. It leaves as much free as it holds. */
  final class Holder {
    private final Account account;
    private final AtomicLong heldBytes = new AtomicLong();

    private Holder(Account account) {
      this.account = account;
    }

    /** Counts the bytes if they fit. Those of the control plane always do. */
    boolean tryReserve(int size, boolean isInternal) {
      if (isInternal) {
        memory.add(account, size);
      } else if (!memory.tryReserve(account, size, heldBytes.get())) {
        return false;
      }
      heldBytes.addAndGet(size);
      return true;
    }

    void release(int size) {
      heldBytes.addAndGet(-size);
      memory.release(account, size);
    }
  }

  /** The requests of one group. */
  public final class Share {
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final Holder smallRequests = new Holder(Account.REQUESTS);
    private final Holder largeRequests = new Holder(Account.REQUESTS);
    private final Holder waitingReads = new Holder(Account.WAITING_READS);

    /**
     * Admits a request if it fits. It is counted before the check, so that concurrent callers
     * cannot exceed the limit. Requests that wait for a later entry ({@code waits}) leave room for
     * the writes that they wait for.
     */
    boolean tryAdd(int size, boolean waits) {
      long cost = Math.max(size, minRequestBytes);
      // An idle group always admits one request, so that other groups cannot starve it.
      boolean idle = requests.getAndIncrement() == 0;
      long groupBytes = bytes.addAndGet(cost);
      long free = capacityBytes - usedBytes.addAndGet(cost);
      if (groupBytes + (waits ? groupBytes / 2 : 0) <= free || idle) {
        return true;
      }
      remove(size);
      return false;
    }

    void remove(int size) {
      long cost = Math.max(size, minRequestBytes);
      requests.decrementAndGet();
      bytes.addAndGet(-cost);
      usedBytes.addAndGet(-cost);
    }

    /**
     * Returns the holder of a request's memory. Small requests have their own, so that the group's
     * large ones do not keep them out.
     */
    Holder holder(boolean waits, int size) {
      return waits ? waitingReads : size <= NodeMemory.SMALL_BYTES ? smallRequests : largeRequests;
    }

    public int requests() {
      return requests.get();
    }
  }

  public Share newShare() {
    return new Share();
  }
}
