package dev.flotilla.redis.lane;

/**
 * Limits the total memory of a balancer's read sets. Redis commands that share keys wait in one
 * queue (a lane), and run in batches. A read set is the data that one batch has fetched from the
 * nodes.
 */
public final class ReadSetMemory {
  public static final long MAX_BYTES = 2 * ReadSet.MAX_BYTES;

  /**
   * The size up to which a batch is never rejected, so that large reads cannot block small ones.
   */
  private static final long SMALL_BYTES = 64 << 10;

  private long usedBytes;

  /**
   * Updates a batch's memory usage. Returns false if the batch has grown and the total exceeds the
   * limit.
   */
  public boolean resize(long oldBytes, long newBytes) {
    usedBytes += newBytes - oldBytes;
    return newBytes <= Math.max(oldBytes, SMALL_BYTES) || usedBytes <= MAX_BYTES;
  }

  boolean isUnused() {
    return usedBytes == 0;
  }
}
