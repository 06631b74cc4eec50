package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.TurnQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The memory of a range response, which grows page by page and is held until the call ends. Two
 * responses that hold memory and wait for more could deadlock. A small one therefore waits only for
 * its first reservation, and a large one grows only when it has {@linkplain
 * dev.flotilla.memory.MemoryPool#largeTurns the turn}. Methods must not be called concurrently.
 */
final class RangeMemory {
  private static final int MAX_SMALL_BYTES = 4 << 20;

  private final Reservation small;
  private final Reservation large;
  private final TurnQueue.Turn turn;

  RangeMemory(Permit permit) {
    this.small = permit.open(Account.REQUESTS);
    this.large = permit.open(Account.LARGE);
    this.turn = permit.holdings().add(permit.pool().largeTurns().newTurn());
  }

  /**
   * Grows the reservation to the given total size.
   *
   * @return a future of whether the memory was reserved in time, or null if the caller must discard
   *     the partial response and {@link #awaitTurn}
   */
  @Nullable CompletableFuture<Boolean> growTo(long bytes, long timeoutNanos) {
    if (Permit.COPIES * bytes <= small.bytes() || bytes <= large.bytes()) {
      return CompletableFuture.completedFuture(true);
    }
    if (!turn.isHeld() && bytes <= MAX_SMALL_BYTES) {
      if (small.bytes() == 0) {
        return within(timeoutNanos, small.add(Permit.COPIES * bytes));
      }
      if (small.tryResize(Permit.COPIES * bytes, 0)) {
        return CompletableFuture.completedFuture(true);
      }
    }
    if (!turn.request()) {
      return null;
    }
    turn.recordProgress();
    return within(timeoutNanos, large.add(bytes - large.bytes()))
        .whenComplete((_, _) -> small.resize(0));
  }

  /** Releases the memory reserved so far, and waits for the turn. */
  CompletableFuture<Boolean> awaitTurn(long timeoutNanos) {
    small.resize(0);
    return within(timeoutNanos, turn.await());
  }

  /** Gives up the turn, once the response has stopped growing. */
  void finish() {
    turn.close();
  }

  private static CompletableFuture<Boolean> within(long nanos, CompletableFuture<Boolean> wait) {
    return wait.completeOnTimeout(false, nanos, TimeUnit.NANOSECONDS);
  }
}
