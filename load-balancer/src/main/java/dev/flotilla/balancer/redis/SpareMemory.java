package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.gate.GateLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that connections use beyond what admission control has granted. Thread-safe.
 * There are two such uses:
 *
 * <ul>
 *   <li>Replies. Beyond the limit, the reply to a read becomes an error. Other replies cannot be
 *       dropped, so the connections that use the most are closed, and those with NO-EVICT last.
 *   <li>Large commands that have each arrived in part, and wait for each other's memory. One at a
 *       time may then finish without a reservation.
 * </ul>
 */
final class SpareMemory {
  /** Fits the largest command after the largest MULTI. */
  private static final long MIN_BYTES = 32 << 20;

  private static final Comparator<Map.Entry<ConnectionMemory, Long>> SOONER_CLOSED =
      Comparator.<Map.Entry<ConnectionMemory, Long>, Boolean>comparing(
              entry -> !entry.getKey().isSpared())
          .thenComparing(Map.Entry.comparingByValue());

  private final long maxBytes;
  private final Map<ConnectionMemory, Long> overdrafts = new LinkedHashMap<>();
  private long usedBytes;
  private final AtomicReference<@Nullable ConnectionMemory> borrower = new AtomicReference<>();

  SpareMemory(GateLimits limits) {
    this.maxBytes = Math.max(MIN_BYTES, limits.maxMemoryBytes() / 2);
  }

  long maxBytes() {
    return maxBytes;
  }

  synchronized boolean hasRoom(long bytes) {
    return usedBytes + bytes <= maxBytes;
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

  /** Makes this the connection that may finish its command, unless another one is. */
  boolean tryBorrow(ConnectionMemory connection) {
    return borrower.compareAndSet(null, connection) || isBorrower(connection);
  }

  boolean isBorrower(ConnectionMemory connection) {
    return borrower.get() == connection;
  }

  void stopBorrowing(ConnectionMemory connection) {
    if (isBorrower(connection)) {
      borrower.set(null);
    }
  }
}
