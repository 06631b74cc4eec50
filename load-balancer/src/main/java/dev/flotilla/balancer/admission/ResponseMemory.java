package dev.flotilla.balancer.admission;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for a response that grows page by page. The memory is held until the request's
 * {@link Permit} is closed.
 *
 * <p>Two responses that both hold memory and wait for more could deadlock. A small response
 * therefore waits only for its first reservation, and then grows only if memory is free
 * immediately. Large responses use a separate budget. They may wait for more, but only one at a
 * time: the holder of a balancer-wide growth lock.
 *
 * <p>Methods must not be called concurrently.
 */
public final class ResponseMemory {
  /**
   * The size above which a response uses the budget for large responses. Smaller ones count against
   * the requesting user's memory quota, as that user's writes do, and count {@link Permit#COPIES}
   * times: as received and as forwarded.
   */
  private static final int MAX_SMALL_BYTES = 4 << 20;

  private final MemoryReservation small;
  private final MemoryReservation large;
  private final MemoryReservation growthLock;
  private final long maxBytes;
  private long smallBytes;
  private long largeBytes;
  private boolean holdsGrowthLock;

  ResponseMemory(
      MemoryReservation small,
      MemoryReservation large,
      MemoryReservation growthLock,
      long maxBytes) {
    this.small = small;
    this.large = large;
    this.growthLock = growthLock;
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
   *     the partial response and {@linkplain #awaitGrowthLock wait for the growth lock}
   */
  public @Nullable CompletableFuture<Boolean> growTo(long bytes, long timeoutNanos) {
    if (bytes <= Math.max(smallBytes, largeBytes)) {
      return CompletableFuture.completedFuture(true);
    }
    if (!holdsGrowthLock && bytes <= MAX_SMALL_BYTES) {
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
    holdsGrowthLock = holdsGrowthLock || growthLock.tryAdd(1);
    if (!holdsGrowthLock) {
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
  public CompletableFuture<Boolean> awaitGrowthLock(long timeoutNanos) {
    releaseSmall();
    return growthLock.add(1, timeoutNanos).thenApply(granted -> holdsGrowthLock = granted);
  }

  /** Releases the growth lock, if held, once the response has stopped growing. */
  public void finish() {
    if (holdsGrowthLock) {
      holdsGrowthLock = false;
      growthLock.release(1);
    }
  }

  private void releaseSmall() {
    small.release(Permit.COPIES * smallBytes);
    smallBytes = 0;
  }
}
