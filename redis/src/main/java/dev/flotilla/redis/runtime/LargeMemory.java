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
  private volatile Runnable reclaim = () -> {};

  public LargeMemory(long maxBytes) {
    this.maxBytes = maxBytes;
    this.slackBytes = maxBytes / 8;
  }

  public void addConnectionBytes(long bytes) {
    if (connectionBytes.addAndGet(bytes) > slackBytes) {
      reclaim.run();
    }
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
    if (runs) {
      reclaim.run();
    }
  }

  /** The bytes that a cache may use for now, because no large command needs them. */
  public long lendableBytes() {
    return jobRuns || connectionBytes.get() > slackBytes ? 0 : maxBytes / 6;
  }

  /** Sets the action that frees the lent bytes. It runs on any thread. */
  public void onDemand(Runnable action) {
    reclaim = action;
  }
}
