package dev.flotilla.balancer.admission;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.Reserve;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;

/**
 * The memory of a request beyond its first {@link AdmissionControl#SMALL_BYTES}, which is held
 * until its permit closes. All sizes count from the start of the body.
 */
public final class LargeBody {
  private final Permit permit;
  private final Reservation memory;
  private final long shareBytes;
  private final Reserve.Claim claim;

  /**
   * Opens an empty reservation.
   *
   * @param destination see {@link MemoryPlan#destinationLimit}
   * @param maxBytes the size that the body may reach
   */
  public LargeBody(Permit permit, String destination, int maxBytes) {
    MemoryPool pool = permit.pool();
    this.permit = permit;
    this.shareBytes = pool.plan().callerLimit(Account.REQUESTS);
    // So few huge bodies fit in a share that they cannot spare a part for other destinations.
    this.memory =
        cost(maxBytes) > shareBytes / 8
            ? permit.open(Account.REQUESTS)
            : permit
                .holdings()
                .add(pool.open(Account.REQUESTS, permit.caller().shareName(), destination));
    this.claim = permit.newClaim(Account.LARGE);
    permit.largeBody = this;
  }

  private static long cost(int bytes) {
    return (long) Permit.COPIES * (bytes - AdmissionControl.SMALL_BYTES);
  }

  public boolean tryReserve(int bytes) {
    return memory.tryResize(cost(bytes), MemoryPlan.HEADROOM_BYTES);
  }

  boolean hasReserve() {
    return claim.isHeld();
  }

  /** Returns whether this body has the {@link Reserve} while other requests wait for that. */
  public boolean blocksOthers() {
    return hasReserve() && permit.pool().reserve().requests() > 1;
  }

  /** Returns whether further bodies like this one are about to wait for memory. */
  boolean isMemoryShort() {
    return memory.available() < MemoryPlan.HEADROOM_BYTES + shareBytes / 4;
  }

  /** Waits for the memory of so much of the body, as {@link ClientWait#awaitMemory} describes. */
  public CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos, EventExecutor loop) {
    CompletableFuture<Boolean> granted =
        claim.grow(memory, cost(bytes), MemoryPlan.HEADROOM_BYTES, cost(bytes));
    return permit.clientWait().awaitMemory(granted, timeoutNanos, loop);
  }
}
