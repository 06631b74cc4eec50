package dev.flotilla.redis.memory;

import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.function.LongSupplier;

/**
 * Estimates the heap usage of one run of a large job (a Redis command, MULTI or script that has
 * exceeded the ordinary, fixed size limits, and is rerun with a budget that grows with the heap).
 * Fails the job before it exceeds that budget. An instance is confined to the thread that runs the
 * job.
 */
public final class LargeJobMemory implements JobLimits {

  private final long maxBytes;
  private final JobReservation reservation;
  private final LongSupplier jobBytes;
  private long scriptBytes;
  private long replyBytes;

  // The following two fields count the memory of the running command.
  private long elementBytes;
  private long pageBytes;

  /**
   * Creates a budget of {@code maxBytes}.
   *
   * @param jobBytes supplies the heap size of the job's arguments, reads and buffered writes
   */
  public LargeJobMemory(long maxBytes, JobReservation reservation, LongSupplier jobBytes) {
    this.reservation = reservation;
    this.maxBytes = maxBytes;
    this.jobBytes = jobBytes;
  }

  public static LimitExceeded limitExceeded(long maxBytes) {
    return new LimitExceeded(
        RedisLimit.MEMORY,
        "ERR the command, MULTI or script needs more than its limit of "
            + (maxBytes >> 20)
            + " MiB of memory, and had no effect; the limit grows with the balancer's heap (-Xmx in FLOTILLA_JAVA_OPTS)");
  }

  private long freeBytes() {
    return maxBytes - jobBytes.getAsLong() - scriptBytes - replyBytes - elementBytes - pageBytes;
  }

  private boolean fits(long moreBytes) {
    long free = freeBytes();
    return moreBytes <= free && reservation.tryCover(maxBytes - free + moreBytes);
  }

  public boolean isNearlyFull() {
    return freeBytes() < maxBytes / 8;
  }

  public void check() {
    checkWriteSize(0);
  }

  /** Releases the memory that was counted for the command that has just finished. */
  public void endCommand() {
    elementBytes = 0;
    pageBytes = 0;
  }

  @Override
  public void setReplyBytes(long bytes) {
    replyBytes = bytes;
    scriptBytes = 0;
    check();
  }

  @Override
  public boolean isLarge() {
    return true;
  }

  @Override
  public void checkElementLimits(long elements, long bytes) {
    elementBytes =
        Math.max(elementBytes, Math.min(elements, maxBytes) * ELEMENT_OVERHEAD_BYTES + bytes);
    check();
  }

  /** Throws unless the given number of additional bytes fits into the budget. */
  @Override
  public void checkWriteSize(long bytes) {
    if (!fits(bytes)) {
      throw limitExceeded(maxBytes);
    }
  }

  /**
   * Accounts for the pages of a collection's B+tree that the running command keeps in memory to
   * modify them. A negative size releases them.
   */
  @Override
  public void chargePageMemory(long moreBytes) {
    pageBytes = Math.max(0, pageBytes + moreBytes);
    check();
  }

  @Override
  public long maxScriptBytes() {
    return scriptBytes + freeBytes();
  }

  @Override
  public boolean trySetScriptBytes(long bytes) {
    scriptBytes = bytes;
    return reservation.tryCover(Math.min(maxBytes, maxBytes - freeBytes()));
  }

  /**
   * Returns the memory limit error. Ignores {@code ordinaryError}, which describes the fixed size
   * limits.
   */
  @Override
  public LimitExceeded exceeded(String ordinaryError) {
    return limitExceeded(maxBytes);
  }
}
