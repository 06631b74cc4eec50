package dev.flotilla.balancer.gate;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for a response that grows page by page. To avoid deadlock, two such responses
 * must never wait for memory while both hold some. A small response therefore grows only if memory
 * is free immediately. Large responses use a separate budget, and only the holder of a
 * balancer-wide growth lock may grow. The memory is held until the request's {@link Permit} is
 * closed.
 *
 * <p>Methods must not be called concurrently.
 */
public final class AnswerMemory {
  /**
   * The size above which a response uses the budget for large responses. Otherwise it would leave
   * too little of the caller's quota for the caller's writes.
   */
  private static final int MAX_SMALL_BYTES = 4 << 20;

  private final Reservation small;
  private final Reservation large;
  private final Reservation turn;
  private final long maxBytes;
  private long smallBytes;
  private long largeBytes;
  private boolean hasTurn;

  AnswerMemory(Reservation small, Reservation large, Reservation turn, long maxBytes) {
    this.small = small;
    this.large = large;
    this.turn = turn;
    this.maxBytes = maxBytes;
  }

  /** Returns the size of the largest response for which memory can be reserved. */
  public long maxBytes() {
    return maxBytes;
  }

  /**
   * Grows the reservation to the given total size.
   *
   * @return a future of whether the memory was reserved in time, or null if the caller must discard
   *     the partial response and {@linkplain #awaitTurn wait for the growth lock}
   */
  public @Nullable CompletableFuture<Boolean> growTo(long bytes, long timeoutNanos) {
    if (bytes <= Math.max(smallBytes, largeBytes)) {
      return CompletableFuture.completedFuture(true);
    }
    if (!hasTurn && bytes <= MAX_SMALL_BYTES) {
      if (smallBytes == 0) {
        return small
            .add(Permit.COPIES * bytes, timeoutNanos)
            .thenApply(reserved -> {
              smallBytes = reserved ? bytes : 0;
              return reserved;
            });
      }
      if (small.tryAdd(Permit.COPIES * (bytes - smallBytes))) {
        smallBytes = bytes;
        return CompletableFuture.completedFuture(true);
      }
    }
    hasTurn = hasTurn || turn.tryAdd(1);
    if (!hasTurn) {
      return null;
    }
    return large
        .add(bytes - largeBytes, timeoutNanos)
        .thenApply(reserved -> {
          if (reserved) {
            largeBytes = bytes;
            releaseSmall();
          }
          return reserved;
        });
  }

  /** Releases the memory reserved so far, and waits for the growth lock. */
  public CompletableFuture<Boolean> awaitTurn(long timeoutNanos) {
    releaseSmall();
    return turn.add(1, timeoutNanos).thenApply(granted -> hasTurn = granted);
  }

  /** Releases the growth lock, if held, once the response has stopped growing. */
  public void finish() {
    if (hasTurn) {
      hasTurn = false;
      turn.release(1);
    }
  }

  private void releaseSmall() {
    small.release(Permit.COPIES * smallBytes);
    smallBytes = 0;
  }
}
