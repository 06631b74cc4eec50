package dev.flotilla.redis.memory;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import org.jspecify.annotations.Nullable;

/**
 * The memory of running Redis commands in the balancer's pool. It follows their estimated use, so
 * caches shrink only as far as needed. Only one thread may use it at a time.
 */
public final class JobReservation implements AutoCloseable {
  /** The unit of a reservation. The first unit is free, so that small commands take no lock. */
  private static final long STEP_BYTES = 64 << 10;

  private final MemoryPool pool;
  private final Account account;
  private final long freeBytes;
  private MemoryPool.@Nullable Reservation reserved;
  private boolean wasShort;

  /**
   * Creates an empty reservation.
   *
   * @param coveredBytes the part of the use that the connection has reserved already
   */
  public JobReservation(MemoryPool pool, Account account, long coveredBytes) {
    this.pool = pool;
    this.account = account;
    this.freeBytes = Math.max(STEP_BYTES, coveredBytes);
  }

  private MemoryPool.Reservation reserved() {
    if (reserved == null) {
      reserved = pool.open(account);
    }
    return reserved;
  }

  /** Makes sure that the use is covered. The reservation does not shrink until it is closed. */
  public boolean tryCover(long bytes) {
    if (bytes <= freeBytes || bytes - freeBytes <= reserved().bytes()) {
      return true;
    }
    long steps = Math.ceilDiv(bytes - freeBytes, STEP_BYTES);
    boolean fits = reserved().tryResize(steps * STEP_BYTES, 0);
    wasShort |= !fits;
    return fits;
  }

  /** Returns the largest use that can be covered now. */
  public long coverableBytes() {
    return freeBytes + reserved().bytes() + (Math.max(0, reserved().available()) & -STEP_BYTES);
  }

  /** Whether the pool has ever refused to grow this reservation. */
  public boolean wasShort() {
    return wasShort;
  }

  /** Releases the memory. The reservation may be used again. */
  @Override
  public void close() {
    if (reserved != null) {
      reserved.resize(0);
    }
  }
}
