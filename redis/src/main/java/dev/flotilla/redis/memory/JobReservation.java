package dev.flotilla.redis.memory;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.TurnQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The memory of running Redis commands in the balancer's pool. It follows their estimated use, so
 * caches shrink only as far as needed. Only one thread may use it at a time.
 */
public final class JobReservation implements AutoCloseable {
  /** The unit of a reservation. The first unit is free, so that small commands take no lock. */
  private static final long STEP_BYTES = 64 << 10;

  /** How long a large job waits for the memory of requests that are about to be answered. */
  private static final long REQUESTS_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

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

  /**
   * Reserves all that a large job may use, once it has the turn. Requests that wait for the same
   * turn may hold some of that, so the job takes what there is when nobody else will release any.
   *
   * @param inputBytes the large input of the job's connection, which then has the turn already
   * @return false if the job must wait and try again
   */
  public boolean tryCoverAll(TurnQueue.Turn turn, long inputBytes, long waitedNanos) {
    boolean hasTurn = inputBytes > 0 || turn.request();
    turn.recordProgress();
    long maxBytes = pool.plan().commandBytes();
    long bytes =
        Math.min(maxBytes, freeBytes + (Math.max(0, reserved().available()) & -STEP_BYTES));
    boolean isAllThereIs =
        waitedNanos >= REQUESTS_WAIT_NANOS
            && pool.usedBytes(Account.LARGE) + pool.usedBytes(Account.COMMANDS) <= inputBytes;
    if (!(hasTurn && (bytes == maxBytes || isAllThereIs)) && waitedNanos < MAX_WAIT_NANOS) {
      return false;
    }
    var _ = tryCover(bytes);
    turn.close();
    return true;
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
