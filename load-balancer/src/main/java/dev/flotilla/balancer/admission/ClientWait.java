package dev.flotilla.balancer.admission;

import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Presence;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Whether a request's client still waits, and how long it has. A batch's permits share one. */
public final class ClientWait {
  private volatile Presence presence = Presence.WAITING;
  private final CompletableFuture<Boolean> gaveUp = new CompletableFuture<>();

  /** The time that the latest operation has spent in the admission queue. */
  volatile long queuedNanos;

  /** The time that the request has waited for memory, before any operation began. */
  volatile long memoryNanos;

  /** Records that the client has closed its connection, or has cancelled its call. */
  public void onClientLeft(Presence how) {
    synchronized (this) {
      presence = presence == Presence.WAITING ? how : presence;
    }
    if (how == Presence.GAVE_UP) {
      gaveUp.complete(true);
    }
  }

  /** Ends a wait for memory with false after a time, or as soon as the client gives up. */
  public CompletableFuture<Boolean> within(long nanos, CompletableFuture<Boolean> granted) {
    endIfClientGivesUp(granted);
    return granted.completeOnTimeout(false, nanos, TimeUnit.NANOSECONDS);
  }

  private void endIfClientGivesUp(CompletableFuture<Boolean> granted) {
    if (!granted.isDone()) {
      var _ = gaveUp.thenRun(() -> granted.complete(false));
    }
  }

  /**
   * Like {@link #within}, for a wait before any operation, which counts as {@link #memoryNanos}.
   *
   * @param timeoutNanos the client's timeout, if positive. Its last tenth is left for the request
   *     to run, or for the refusal to reach the client.
   */
  public CompletableFuture<Boolean> awaitMemory(
      CompletableFuture<Boolean> granted, long timeoutNanos, EventExecutor loop) {
    if (granted.isDone()) {
      return granted;
    }
    long sinceNanos = loop.ticker().nanoTime() - memoryNanos;
    long waitNanos =
        Math.min(
            timeoutNanos > 0 ? timeoutNanos / 10 * 9 : Long.MAX_VALUE,
            AdmissionQueue.MAX_WAIT_NANOS);
    Future<?> timer = loop.schedule(() -> granted.complete(false), waitNanos, TimeUnit.NANOSECONDS);
    endIfClientGivesUp(granted);
    return granted.whenComplete((_, _) -> {
      timer.cancel(false);
      memoryNanos = loop.ticker().nanoTime() - sinceNanos;
    });
  }

  Presence presence() {
    return presence;
  }

  public long memoryNanos() {
    return memoryNanos;
  }

  public long queuedNanos() {
    return queuedNanos;
  }
}
