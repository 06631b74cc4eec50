package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.admission.ClientWait;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.memory.TurnQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The memory of a range response, which grows page by page and is held until the call ends. A
 * response that waited for more while it held some could deadlock, so it starts again instead.
 * Large responses grow one at a time. Methods must not be called concurrently.
 */
final class RangeMemory {
  private static final int MAX_SMALL_BYTES = 4 << 20;

  private final ClientWait client;
  private final Reservation small;
  private final Reservation large;
  private final TurnQueue.Turn turn;
  private final long maxBytes;
  private long neededBytes;

  RangeMemory(Permit permit) {
    this.maxBytes = permit.pool().plan().limit(Account.RANGES);
    this.client = permit.clientWait();
    this.small = permit.open(Account.REQUESTS);
    this.large = permit.open(Account.RANGES);
    this.turn = permit.holdings().add(permit.pool().rangeTurns().newTurn());
  }

  /**
   * Grows the reservation to the given total size.
   *
   * @return a future of whether the memory was reserved in time, or null if the caller must discard
   *     the partial response and {@link #awaitTurn}
   */
  @Nullable CompletableFuture<Boolean> growTo(long bytes, long timeoutNanos) {
    neededBytes = bytes;
    if (Permit.COPIES * bytes <= small.bytes() || bytes <= large.bytes()) {
      return CompletableFuture.completedFuture(true);
    }
    if (!turn.isHeld() && bytes <= MAX_SMALL_BYTES) {
      if (small.bytes() == 0) {
        return client.within(timeoutNanos, small.add(Permit.COPIES * bytes));
      }
      if (small.tryResize(Permit.COPIES * bytes, 0)) {
        return CompletableFuture.completedFuture(true);
      }
    }
    if (!turn.request() || !large.tryResize(bytes, 0)) {
      return null;
    }
    small.resize(0);
    return CompletableFuture.completedFuture(true);
  }

  /**
   * Releases the memory reserved so far, and waits for the turn and for twice as much. The doubling
   * bounds how often a response starts again.
   */
  CompletableFuture<Boolean> awaitTurn(long timeoutNanos) {
    small.resize(0);
    large.resize(0);
    long bytes = Math.min(2 * neededBytes, maxBytes);
    return client.within(
        timeoutNanos,
        turn.await()
            .thenCompose(
                held -> held ? large.add(bytes) : CompletableFuture.completedFuture(false)));
  }

  /** Gives up the turn, once the response has stopped growing. */
  void finish() {
    large.resize(Math.min(large.bytes(), neededBytes));
    turn.close();
  }
}
