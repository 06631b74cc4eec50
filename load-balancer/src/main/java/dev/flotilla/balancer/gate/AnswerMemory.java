package dev.flotilla.balancer.gate;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The memory of an answer that grows page by page. Two such answers must never wait for each
 * other's memory while they hold their own. So a small one takes more only if it is free, and large
 * ones grow one at a time, in a budget of their own. The memory is held until the permit is closed.
 *
 * <p>Calls must not be concurrent.
 */
public final class AnswerMemory {
  /** A larger answer would leave too little of its caller's share for the caller's writes. */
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

  /** A larger answer could never be reserved. */
  public long maxBytes() {
    return maxBytes;
  }

  /**
   * Reserves for an answer of this size in all.
   *
   * @return whether it was reserved in time; null if the answer must be dropped and {@linkplain
   *     #awaitTurn wait for its turn}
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

  /** Gives back what was reserved, and waits until this answer may grow. */
  public CompletableFuture<Boolean> awaitTurn(long timeoutNanos) {
    releaseSmall();
    return turn.add(1, timeoutNanos).thenApply(granted -> hasTurn = granted);
  }

  /** The answer has stopped growing; the next one may begin. */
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
