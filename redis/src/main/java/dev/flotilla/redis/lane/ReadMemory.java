package dev.flotilla.redis.lane;

/** Limits the total memory of all batches' read sets. */
public final class ReadMemory {
  public static final long MAX_BYTES = 2 * ReadSet.MAX_BYTES;

  /** A batch that holds less is never refused, so that large reads do not stop small ones. */
  private static final long SMALL_BYTES = 64 << 10;

  private long heldBytes;

  /** Updates a batch's memory use. Returns false if its growth exceeds the limit. */
  public boolean hold(long before, long now) {
    heldBytes += now - before;
    return now <= Math.max(before, SMALL_BYTES) || heldBytes <= MAX_BYTES;
  }

  boolean isFree() {
    return heldBytes == 0;
  }
}
