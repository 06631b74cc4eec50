package dev.flotilla.redis.memory;

import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.Reserve;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Estimates the heap of an ordinary batch or of a large job, and reserves it as it grows. An
 * ordinary job that finds no memory is treated as too large, so it waits for its turn as a large
 * one. Only one thread may use an instance at a time.
 */
public final class JobMemory implements JobLimits {
  /** The unit of a reservation. The first unit is free, so that small commands take no lock. */
  private static final long STEP_BYTES = 64 << 10;

  private static final long SMALL_BATCH_BYTES = 512 << 10;

  /** The heap overhead per element while a command collects elements and builds its reply. */
  private static final int ELEMENT_OVERHEAD_BYTES = 112;

  /** How long a large job waits for the memory of requests that are about to be answered. */
  private static final long REQUESTS_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

  public final long maxBytes;
  private final MemoryPool pool;
  private final MemoryPool.Reservation reserved;
  private final boolean isLarge;
  private final long coveredBytes;
  private boolean wasShort;

  // The memory of the current run: its data, earlier replies, its script and the running command.
  private LongSupplier dataBytes = () -> 0;
  private long earlierJobsBytes;
  private long replyBytes;
  private long scriptBytes;
  private long elementBytes;
  private long pageBytes;
  private long valueBytes;
  private long sharedBytes;

  private long peakValueBytes;

  /** Creates an empty reservation. The connection has reserved {@code inputBytes} already. */
  public JobMemory(MemoryPool pool, boolean isLarge, long inputBytes) {
    this.pool = pool;
    this.isLarge = isLarge;
    this.maxBytes = isLarge ? pool.plan().commandBytes() : Long.MAX_VALUE;
    this.reserved = pool.open(isLarge ? Account.LARGE : Account.COMMANDS);
    this.coveredBytes = Math.max(STEP_BYTES, inputBytes);
  }

  /** Returns whether this total is within the limit and reserved. */
  public boolean tryCover(long bytes) {
    if (bytes > maxBytes || bytes <= coveredBytes + reserved.bytes()) {
      return bytes <= maxBytes;
    }
    long steps = Math.ceilDiv(bytes - coveredBytes, STEP_BYTES);
    // Small commands run in batches, which must not wait for large requests to end.
    long headroom = !isLarge && bytes <= SMALL_BATCH_BYTES ? -8 * SMALL_BATCH_BYTES : 0;
    boolean fits = reserved.tryResize(steps * STEP_BYTES, headroom);
    wasShort |= !fits;
    return fits;
  }

  /** Fails the job unless it may use this total. */
  public void require(long bytes) {
    if (!tryCover(bytes)) {
      throw exceeded("TRYAGAIN the balancer has no memory for the command");
    }
  }

  /**
   * Reserves all that a large job may use, once it has the {@link Reserve}. Requests that wait for
   * that may hold a part, so the job takes what there is when nobody else will release any.
   *
   * @param inputBytes what the job's connection holds in the reserve
   * @return false if the job must wait and try again
   */
  public boolean tryCoverAll(Reserve.Claim claim, long inputBytes, long waitedNanos) {
    boolean hasTurn = claim.tryAcquire();
    long bytes = Math.min(maxBytes, coveredBytes + (reserved.available() & -STEP_BYTES));
    boolean isAllThereIs = waitedNanos >= REQUESTS_WAIT_NANOS && pool.runningBytes() <= inputBytes;
    if (!(hasTurn && (bytes == maxBytes || isAllThereIs)) && waitedNanos < MAX_WAIT_NANOS) {
      return false;
    }
    var _ = tryCover(bytes);
    claim.leave();
    return true;
  }

  /** Whether the pool has refused memory that the limit would have permitted. */
  public boolean wasShort() {
    return wasShort;
  }

  /** Releases the reservation, which does not shrink otherwise. */
  public void release() {
    reserved.resize(0);
    dataBytes = () -> 0;
  }

  /** Starts a run, given the heap of its arguments, reads and buffered writes. */
  public void beginRun(LongSupplier data) {
    endJob();
    earlierJobsBytes = 0;
    sharedBytes = 0;
    dataBytes = data;
  }

  public void endJob() {
    earlierJobsBytes += Math.max(replyBytes, elementBytes) + scriptBytes;
    replyBytes = 0;
    scriptBytes = 0;
    endCommand();
  }

  public void endCommand() {
    elementBytes = 0;
    pageBytes = 0;
    valueBytes = 0;
  }

  private long usedBytes() {
    long commandBytes = scriptBytes + Math.max(elementBytes, valueBytes) + pageBytes;
    return dataBytes.getAsLong() - sharedBytes + earlierJobsBytes + replyBytes + commandBytes;
  }

  public boolean isNearlyFull() {
    return maxBytes - usedBytes() < maxBytes / 8;
  }

  public void check() {
    require(usedBytes());
  }

  @Override
  public boolean isLarge() {
    return isLarge;
  }

  @Override
  public void checkElementLimits(long elements, long bytes) {
    if (!isLarge) {
      ORDINARY.checkElementLimits(elements, bytes);
    }
    elementBytes =
        Math.max(elementBytes, Math.min(elements, maxBytes) * ELEMENT_OVERHEAD_BYTES + bytes);
    check();
  }

  @Override
  public void checkWriteSize(long bytes) {
    if (!isLarge) {
      ORDINARY.checkWriteSize(bytes);
    }
    require(usedBytes() + bytes);
  }

  @Override
  public void chargePageMemory(long moreBytes) {
    pageBytes = Math.max(0, pageBytes + moreBytes);
    check();
  }

  @Override
  public void chargeValueRead(long bytes) {
    valueBytes += bytes;
    expectValueBytes(valueBytes, /* isWrite= */ false);
    check();
  }

  @Override
  public void expectValueBytes(long bytes, boolean isWrite) {
    peakValueBytes = Math.max(peakValueBytes, bytes);
    if (!isLarge && isWrite) {
      ORDINARY.checkWriteSize(bytes);
    } else if (!isLarge) {
      ORDINARY.checkElementLimits(1, bytes);
    }
  }

  /** Returns the most that a command has wanted of large values, even if its reads then failed. */
  public long peakValueBytes() {
    return peakValueBytes;
  }

  @Override
  public void shareArgumentBytes(long bytes) {
    sharedBytes = Math.max(sharedBytes, bytes);
  }

  @Override
  public void setReplyBytes(long bytes) {
    replyBytes = bytes;
    scriptBytes = 0;
    endCommand();
    check();
  }

  @Override
  public long maxScriptBytes() {
    return isLarge ? scriptBytes + maxBytes - usedBytes() : ORDINARY_SCRIPT_BYTES;
  }

  @Override
  public boolean trySetScriptBytes(long bytes) {
    scriptBytes = bytes;
    return tryCover(Math.min(maxBytes, usedBytes()));
  }

  @Override
  public LimitExceeded exceeded(String ordinaryError) {
    return isLarge ? limitExceeded() : ORDINARY.exceeded(ordinaryError);
  }

  /** Returns the error of a large job that has exceeded its limit. */
  public LimitExceeded limitExceeded() {
    return new LimitExceeded(
        RedisLimit.MEMORY,
        "ERR the command, MULTI or script needs more than its limit of "
            + (maxBytes >> 20)
            + " MiB of memory, and had no effect; the limit grows with the balancer's heap (-Xmx in FLOTILLA_JAVA_OPTS)");
  }
}
