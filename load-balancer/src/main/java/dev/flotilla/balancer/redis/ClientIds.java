package dev.flotilla.balancer.redis;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Numbers a balancer's connections from blocks of ids that no other balancer gets. A connection
 * never waits for a block: without one, it takes its id from a lower range that begins at random.
 * All ids are below 2^53, so JavaScript and Lua represent them exactly. Thread-safe.
 */
final class ClientIds {
  static final long BLOCK_SIZE = 1 << 20;
  private static final long BLOCKS = 1L << 32;
  private static final long FIRST_IN_BLOCK = 1L << 46;

  private long lastWithoutBlock;
  private long next;
  private long end;

  /** The start of the block that follows the current one, or 0 if there is none yet. */
  private long spare;

  private boolean isRequesting;

  /** Moves the range of the ids without a block to a random place, above those of release 0.7. */
  synchronized void startAtRandom(RandomGenerator random) {
    lastWithoutBlock = random.nextLong(1L << 32, FIRST_IN_BLOCK / 2);
  }

  synchronized long next() {
    if (next == end && spare != 0) {
      next = spare;
      end = spare + BLOCK_SIZE;
      spare = 0;
    }
    return next == end ? ++lastWithoutBlock : next++;
  }

  /** Requests another block, by a number that is unique in the cluster, if one is needed soon. */
  synchronized void refill(Supplier<CompletableFuture<Long>> uniqueNumber) {
    if (spare == 0 && !isRequesting && end - next < BLOCK_SIZE / 2) {
      isRequesting = true;
      var _ = uniqueNumber.get().whenComplete((number, _) -> onNumber(number));
    }
  }

  private synchronized void onNumber(@Nullable Long number) {
    isRequesting = false;
    spare = number == null ? 0 : FIRST_IN_BLOCK + number % BLOCKS * BLOCK_SIZE;
  }
}
