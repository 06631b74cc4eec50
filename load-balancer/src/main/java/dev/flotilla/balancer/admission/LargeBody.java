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
    this.memory =
        permit
            .holdings()
            .add(
                maxBytes <= MAX_ORDINARY_BYTES
                    ? pool.open(Account.REQUESTS, caller, destination)
                    : pool.open(Account.REQUESTS, caller));
    permit.hasLargeBody = true;
  }

  private static long cost(int bytes) {
    return (long) Permit.COPIES * (bytes - AdmissionControl.SMALL_BYTES);
  }

  public boolean tryReserve(int bytes) {
    return cost(bytes) <= memory.bytes() || memory.tryResize(cost(bytes), 0);
  }

  /**
   * Reserves the start of a body if that leaves half a share free. Partly received bodies thus
   * never fill the memory, in which case they would wait for each other.
   */
  public boolean tryReservePart(int bytes) {
    return memory.tryResize(cost(bytes), permit.pool().plan().callerLimit(Account.REQUESTS) / 2);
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
