package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.GateLimits;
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
 * Limits the memory that connections use beyond what admission control has granted. Thread-safe.
 *
 * <ul>
 *   <li>Commands that have each arrived in part could wait for each other's memory forever. So some
 *       small ones, and one of any size, may finish on a <i>loan</i>. The others are not read
 *       meanwhile.
 *   <li>Replies exist before their size is known, so they become an <i>overdraft</i>. One that
 *       exceeds the limit of overdrafts gets a loan. If that is taken, a read drops its reply, and
 *       runs again in its turn. Other replies cannot be dropped, so the connections that use the
 *       most are closed, and those with NO-EVICT last.
 * </ul>
 */
final class SpareMemory {
  static final int SMALL_LOAN_BYTES = 256 << 10;

  private static final long MIN_BYTES = 32 << 20;

  private static final Comparator<Map.Entry<ConnectionMemory, Long>> SOONER_CLOSED =
      Comparator.<Map.Entry<ConnectionMemory, Long>, Boolean>comparing(
              entry -> !entry.getKey().isSpared())
          .thenComparing(Map.Entry.comparingByValue());

  final MemoryLoans smallInputs;
  final MemoryLoans largeInput = new MemoryLoans(1);

  /** A read gets one only if none is lent. The others are for replies that cannot be dropped. */
  final MemoryLoans largeReply = new MemoryLoans(64);

  /** The turn to run a read again. Its holder has the first right to {@link #largeReply}. */
  final MemoryLoans repeatedRead = new MemoryLoans(1);

  final LargeJobOptions largeJobs;
  final InputLimits inputLimits;

  private final long maxBytes;
  private final Map<ConnectionMemory, Long> overdrafts = new LinkedHashMap<>();
  private long usedBytes;

  SpareMemory(GateLimits limits) {
    this.maxBytes = Math.max(MIN_BYTES, limits.maxMemoryBytes() / 2);
    this.smallInputs = new MemoryLoans((int) (maxBytes / 3 / SMALL_LOAN_BYTES));
    this.largeJobs = LargeJobOptions.forHeap(Math.max(2 * MIN_BYTES, limits.heapBytes()));
    this.inputLimits = InputLimits.forJobsOf(largeJobs.memoryBytes());
  }

  long maxReplyBytes() {
    return largeJobs.memoryBytes();
  }

  /** Large overdrafts leave some room for small ones. */
  synchronized boolean hasRoom(long bytes) {
    return usedBytes + bytes <= maxBytes - (bytes > SMALL_LOAN_BYTES ? maxBytes / 8 : 0);
  }

  /** Records what a connection uses beyond its reservation. This may close it, or others. */
  void setOverdraft(ConnectionMemory connection, long bytes) {
    // Outside the monitor, because closing a connection calls back.
    record(connection, bytes).forEach(ConnectionMemory::evict);
  }

  /** Returns the connections that must be closed. */
  private synchronized List<ConnectionMemory> record(ConnectionMemory connection, long bytes) {
    List<ConnectionMemory> evicted = new ArrayList<>();
    Long before = bytes > 0 ? overdrafts.put(connection, bytes) : overdrafts.remove(connection);
    usedBytes += bytes - (before == null ? 0 : before);
    while (usedBytes > maxBytes) {
      ConnectionMemory largest = Collections.max(overdrafts.entrySet(), SOONER_CLOSED).getKey();
      usedBytes -= Objects.requireNonNull(overdrafts.remove(largest));
      evicted.add(largest);
    }
    return evicted;
  }
}
