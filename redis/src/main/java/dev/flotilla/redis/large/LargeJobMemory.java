package dev.flotilla.redis.large;

import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.function.LongSupplier;

/**
 * Estimates the heap that one run of a large job holds, and refuses the job before it takes more
 * than its share. The thread that runs the job uses it.
 */
public final class LargeJobMemory implements JobLimits {
  /** The objects around one element while a command collects it and builds its reply. */
  private static final int ELEMENT_OVERHEAD_BYTES = 112;

  private final long maxBytes;
  private final LongSupplier jobBytes;
  private long scriptBytes;
  private long replyBytes;

  // The memory that the running command holds.
  private long elementBytes;
  private long pageBytes;

  /**
   * @param jobBytes the memory of the job's arguments, reads and buffered writes
   */
  public LargeJobMemory(long maxBytes, LongSupplier jobBytes) {
    this.maxBytes = maxBytes;
    this.jobBytes = jobBytes;
  }

  public static LimitExceeded beyond(long maxBytes) {
    return new LimitExceeded(
        RedisLimit.MEMORY,
        "ERR the command, MULTI or script needs more than its limit of "
            + (maxBytes >> 20)
            + " MiB of memory, and had no effect; the limit grows with the balancer's heap (-Xmx in FLOTILLA_JAVA_OPTS)");
  }

  private long freeBytes() {
    return maxBytes - jobBytes.getAsLong() - scriptBytes - replyBytes - elementBytes - pageBytes;
  }

  public boolean isNearlyFull() {
    return freeBytes() < maxBytes / 8;
  }

  public void check() {
    requireWritable(0);
  }

  /** Releases what the last command has held. */
  public void endCommand() {
    elementBytes = 0;
    pageBytes = 0;
  }

  /** Accounts for the replies that a MULTI has collected. */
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
  public void requireElements(long elements, long bytes) {
    elementBytes =
        Math.max(elementBytes, Math.min(elements, maxBytes) * ELEMENT_OVERHEAD_BYTES + bytes);
    check();
  }

  @Override
  public void requireWritable(long bytes) {
    if (bytes > freeBytes()) {
      throw beyond(maxBytes);
    }
  }

  @Override
  public void requirePages(long moreBytes) {
    pageBytes = Math.max(0, pageBytes + moreBytes);
    check();
  }

  @Override
  public long maxScriptBytes() {
    return scriptBytes + freeBytes();
  }

  @Override
  public void setScriptBytes(long bytes) {
    scriptBytes = bytes;
  }

  @Override
  public LimitExceeded exceeded(String ordinaryError) {
    return beyond(maxBytes);
  }
}
