package dev.flotilla.kv;

import dev.flotilla.kv.engine.LockMemory;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;

/**
 * The sizes of the in-memory tables of one {@link KvStateMachine}. None affects a command's result.
 *
 * @param historyBytes the change history that watches read
 * @param invalidations the capacity of the {@link InvalidationLog}
 * @param accessTimeBytes the access times of keys, for quotas that evict
 * @param sessionFilterBits the width of the {@link SessionFilter}, a power of two
 */
public record KvMemory(
    int historyBytes, int invalidations, int accessTimeBytes, int sessionFilterBits) {
  static final int MAX_HISTORY_BYTES = 8 << 20;

  /** A change in the invalidation log's ring and in its staging array. */
  private static final int INVALIDATION_BYTES = 32;

  /**
   * What the groups of a process share: large values, and the memory for locked and reserved keys.
   */
  public record Shared(
      LargeValues largeValues,
      LockMemory locks,
      LongPredicate tryReserveBytes,
      LongConsumer releaseBytes) {
    static Shared alone() {
      return new Shared(new LargeValues(0), new LockMemory(Long.MAX_VALUE), _ -> true, _ -> {});
    }
  }

  /** Returns the sizes for a replica's allocation of at least 32 KiB. */
  public static KvMemory of(int allocationBytes) {
    int rounded = Integer.highestOneBit(allocationBytes);
    return new KvMemory(
        Math.min(rounded, MAX_HISTORY_BYTES),
        Math.min(rounded / 4 / INVALIDATION_BYTES, InvalidationLog.MAX_CHANGES),
        Math.min(allocationBytes / 4, MAX_HISTORY_BYTES),
        Math.min(rounded / 16 / SessionFilter.BYTES_PER_BIT, SessionFilter.MAX_BITS));
  }

  /** Returns the sizes for a state machine that has a process to itself. */
  static KvMemory withHistory(int historyBytes, int invalidations) {
    int bytes = Math.min(historyBytes, MAX_HISTORY_BYTES);
    return new KvMemory(bytes, invalidations, bytes, SessionFilter.MAX_BITS);
  }

  /** Returns the heap that the tables take when all are full. */
  public long bytes() {
    return historyBytes
        + (long) invalidations * INVALIDATION_BYTES
        + accessTimeBytes
        + (long) sessionFilterBits * SessionFilter.BYTES_PER_BIT;
  }
}
