package dev.flotilla.balancer.admission;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;

/**
 * The memory of a request beyond its first {@link AdmissionControl#SMALL_BYTES}, which is held
 * until its permit closes. All sizes count from the start of the body.
 */
public final class LargeBody {
  /** The largest body that fits in half of any caller's share. */
  public static final int HALF_SHARE_BYTES = 8 << 20;

  private final Permit permit;
  private final Reservation memory;
  private final long shareBytes;
  private final int maxBytes;

  /**
   * Opens an empty reservation.
   *
   * @param destination see {@link MemoryPlan#destinationLimit}
   * @param maxBytes the size that the body may reach
   */
  public LargeBody(Permit permit, String destination, int maxBytes) {
    MemoryPool pool = permit.pool();
    String caller = permit.caller().shareName();
    this.permit = permit;
    this.shareBytes = pool.plan().callerLimit(Account.REQUESTS);
    this.maxBytes = maxBytes;
    this.memory = permit.holdings().add(pool.openBody(caller, isHuge() ? null : destination));
    permit.largeBody = this;
  }

  /** So few huge bodies fit in a share that they cannot spare a part for other destinations. */
  private boolean isHuge() {
    return cost(maxBytes) > shareBytes / 8;
  }

  /** A body that fits the share but not the limit on bodies, like the largest form, runs alone. */
  private long cost(int bytes) {
    long cost = (long) Permit.COPIES * (bytes - AdmissionControl.SMALL_BYTES);
    return cost > shareBytes ? cost : Math.min(cost, MemoryPlan.bodyLimit(shareBytes));
  }

  public boolean tryReserve(int bytes) {
    return cost(bytes) <= memory.bytes() || memory.tryResize(cost(bytes), 0);
  }

  /**
   * Reserves the start of a body if that leaves room for its rest. As in the banker's algorithm,
   * partly received bodies thus never wait for each other in a cycle. Ordinary ones leave room for
   * several more, so that they do not have to finish one at a time.
   */
  public boolean tryReservePart(int bytes) {
    return memory.tryResize(cost(bytes), isHuge() ? cost(maxBytes) - cost(bytes) : spareBytes());
  }

  private long spareBytes() {
    return shareBytes / 4;
  }

  /** Returns whether further bodies like this one are about to wait for memory. */
  boolean isMemoryShort() {
    return memory.available() < spareBytes();
  }

  /** Waits for the memory of a whole body, as {@link ClientWait#awaitMemory} describes. */
  public CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos, EventExecutor loop) {
    return permit
        .clientWait()
        .awaitMemory(memory.add(cost(bytes) - memory.bytes()), timeoutNanos, loop);
  }

  /** Releases what was reserved beyond the body's final size. */
  public void trimTo(int bytes) {
    memory.resize(cost(bytes));
  }
}
