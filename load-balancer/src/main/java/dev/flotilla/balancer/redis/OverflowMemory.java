package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Bounds the memory that Redis connections use beyond their reservations with admission control.
 * Thread-safe.
 *
 * <ul>
 *   <li>Partly received commands could deadlock by waiting for each other's memory. A limited
 *       number of small commands, and one of any size, may therefore finish on a <i>loan</i>, a
 *       permit to use unreserved memory. Reading of the other commands is paused meanwhile.
 *   <li>A reply's size is known only once it exists, so any excess over the reservation is tracked
 *       as an <i>overdraft</i>. A reply that would exceed the total overdraft limit needs a loan.
 *       If none is available, a read drops its reply and is queued for a retry. Other replies
 *       cannot be dropped, so the connections with the largest overdrafts are closed, and those
 *       with CLIENT NO-EVICT last.
 * </ul>
 */
final class OverflowMemory {
  static final int SMALL_LOAN_BYTES = 256 << 10;

  private static final long MIN_BYTES = 32 << 20;

  private static final Comparator<Map.Entry<ConnectionMemory, Long>> EVICTION_PRIORITY =
      Comparator.<Map.Entry<ConnectionMemory, Long>, Boolean>comparing(
              entry -> !entry.getKey().isNoEvict())
          .thenComparing(Map.Entry.comparingByValue());

  final MemoryLoans smallInputs;
  final MemoryLoans largeInput = new MemoryLoans(1);

  /**
   * The loans for large replies. A read gets one only if no other connection holds any. The
   * remaining loans are for replies that cannot be dropped.
   */
  final MemoryLoans largeReply = new MemoryLoans(64);

  /**
   * The single permit to retry a read whose reply was dropped. The holder has priority for {@link
   * #largeReply}.
   */
  final MemoryLoans readRetry = new MemoryLoans(1);

  /**
   * The limits for large jobs: commands, scripts or MULTIs that exceed the default size limits, and
   * are rerun with higher ones.
   */
  final LargeJobOptions largeJobs;

  /** The limits on the bytes and keys that a connection may send for one command or MULTI. */
  final InputLimits inputLimits;

  private final long maxBytes;
  private final Map<ConnectionMemory, Long> overdrafts = new LinkedHashMap<>();
  private long usedBytes;

  OverflowMemory(AdmissionLimits limits) {
    this.maxBytes = Math.max(MIN_BYTES, limits.maxMemoryBytes() / 2);
    this.smallInputs = new MemoryLoans((int) (maxBytes / 3 / SMALL_LOAN_BYTES));
    this.largeJobs = LargeJobOptions.forHeap(Math.max(2 * MIN_BYTES, limits.heapBytes()));
    this.inputLimits = InputLimits.forJobMemory(largeJobs.memoryBytes());
  }

  long maxReplyBytes() {
    return largeJobs.memoryBytes();
  }

  /**
   * Returns whether an additional overdraft fits. Large overdrafts must leave an eighth of the
   * limit for small ones.
   */
  synchronized boolean hasCapacity(long bytes) {
    return usedBytes + bytes <= maxBytes - (bytes > SMALL_LOAN_BYTES ? maxBytes / 8 : 0);
  }

  /**
   * Records how much memory a connection uses beyond its reservation. This may close that
   * connection or others.
   */
  void setOverdraft(ConnectionMemory connection, long bytes) {
    // Evicts outside the monitor, because closing a connection calls this method again.
    record(connection, bytes).forEach(ConnectionMemory::evict);
  }

  /** Updates a connection's overdraft, and returns the connections that must be closed. */
  private synchronized List<ConnectionMemory> record(ConnectionMemory connection, long bytes) {
    List<ConnectionMemory> evicted = new ArrayList<>();
    Long before = bytes > 0 ? overdrafts.put(connection, bytes) : overdrafts.remove(connection);
    usedBytes += bytes - (before == null ? 0 : before);
    while (usedBytes > maxBytes) {
      ConnectionMemory largest = Collections.max(overdrafts.entrySet(), EVICTION_PRIORITY).getKey();
      usedBytes -= Objects.requireNonNull(overdrafts.remove(largest));
      evicted.add(largest);
    }
    return evicted;
  }
}
