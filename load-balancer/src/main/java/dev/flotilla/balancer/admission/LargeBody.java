package dev.flotilla.balancer.admission;

import dev.flotilla.admission.AdmissionQueue;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.MemoryPool.Reservation;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The memory of a request beyond its first {@link AdmissionControl#SMALL_BYTES}, which is held
 * until its permit closes. All sizes count from the start of the body.
 */
public final class LargeBody {
  /** The largest body that fits in half of any caller's share. */
  public static final int MAX_ORDINARY_BYTES = 8 << 20;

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
    this.memory =
        permit
            .holdings()
            .add(pool.openBody(caller, maxBytes <= MAX_ORDINARY_BYTES ? destination : null));
    permit.hasLargeBody = true;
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
   * Reserves the start of a body if that leaves room for half a share, and for this whole body.
   * Partly received bodies thus never fill the memory, in which case they would wait for each
   * other.
   */
  public boolean tryReservePart(int bytes) {
    return memory.tryResize(cost(bytes), Math.max(shareBytes / 2, cost(maxBytes)));
  }

  /**
   * Waits for the memory of a whole body. The future says whether it was reserved.
   *
   * @param timeoutNanos the client's timeout, if positive. Its last tenth is left for the request
   *     to run, or for the refusal to reach the client.
   */
  public CompletableFuture<Boolean> reserve(int bytes, long timeoutNanos, EventExecutor loop) {
    CompletableFuture<Boolean> granted = memory.add(cost(bytes) - memory.bytes());
    if (granted.isDone()) {
      return granted;
    }
    long sinceNanos = loop.ticker().nanoTime();
    long waitNanos =
        Math.min(
            timeoutNanos > 0 ? timeoutNanos / 10 * 9 : Long.MAX_VALUE,
            AdmissionQueue.MAX_WAIT_NANOS);
    Future<?> timer = loop.schedule(() -> granted.complete(false), waitNanos, TimeUnit.NANOSECONDS);
    return granted.whenComplete((_, _) -> {
      timer.cancel(false);
      permit.clientWait().memoryNanos = loop.ticker().nanoTime() - sinceNanos;
    });
  }

  /** Releases what was reserved beyond the body's final size. */
  public void trimTo(int bytes) {
    memory.resize(cost(bytes));
  }
}
