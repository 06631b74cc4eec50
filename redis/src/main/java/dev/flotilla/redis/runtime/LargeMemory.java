package dev.flotilla.redis.runtime;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Shares one part of the heap between the running large job and the connections that hold a large
 * command or reply. A job gets what they leave when it starts, and large input pauses while it
 * runs. Thread-safe.
 */
public final class LargeMemory {
  private final long maxBytes;

  /** What connections may hold beside a job, so that commands of a few MiB never wait for one. */
  private final long slackBytes;

  private final AtomicLong connectionBytes = new AtomicLong();
  private volatile boolean jobRuns;

  public LargeMemory(long maxBytes) {
    this.maxBytes = maxBytes;
    this.slackBytes = maxBytes / 8;
  }

  public void addConnectionBytes(long bytes) {
    connectionBytes.addAndGet(bytes);
  }

  /** Whether a command or MULTI of this size must not be read further for now. */
  public boolean pausesInput(long bytes) {
    return bytes > slackBytes && (jobRuns || connectionBytes.get() > maxBytes);
  }

  /**
   * The memory for a job that starts now.
   *
   * @param ownBytes what its connection holds for its arguments
   */
  public long availableToJob(long ownBytes) {
    return Math.clamp(maxBytes + slackBytes + ownBytes - connectionBytes.get(), 0, maxBytes);
  }

  public void setJobRuns(boolean runs) {
    jobRuns = runs;
  }
}
