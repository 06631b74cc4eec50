package dev.flotilla.redis.runtime;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A memory budget shared by the running large job and the connections that buffer a large command
 * or reply. A large job is a Redis command, MULTI or script that is too big to run optimistically,
 * and locks its keys instead. A job gets the memory that the connections leave free when it starts,
 * and the reading of large input pauses while it runs. While the budget is unused, the balancer's
 * cache of Redis collections' B+tree pages may borrow part of it. Thread-safe.
 */
public final class LargeCommandMemory {
  private final long maxBytes;

  /**
   * The memory that connections may use in addition to a job, so that commands of a few MiB never
   * wait for one.
   */
  private final long slackBytes;

  private final AtomicLong connectionBytes = new AtomicLong();
  private volatile boolean jobRunning;
  private volatile Runnable reclaim = () -> {};

  public LargeCommandMemory(long maxBytes) {
    this.maxBytes = maxBytes;
    this.slackBytes = maxBytes / 8;
  }

  public void addConnectionBytes(long bytes) {
    if (connectionBytes.addAndGet(bytes) > slackBytes) {
      reclaim.run();
    }
  }

  /** Returns whether a connection must pause reading a command or MULTI of this size. */
  public boolean shouldPauseInput(long bytes) {
    return bytes > slackBytes && (jobRunning || connectionBytes.get() > maxBytes);
  }

  /**
   * Returns the memory available to a job that is about to start.
   *
   * @param ownBytes the memory already charged to the job's connection for its arguments
   */
  public long availableToJob(long ownBytes) {
    return Math.clamp(maxBytes + slackBytes + ownBytes - connectionBytes.get(), 0, maxBytes);
  }

  public void setJobRunning(boolean running) {
    jobRunning = running;
    if (running) {
      reclaim.run();
    }
  }

  /** Returns the bytes that a cache may currently borrow, because no large command needs them. */
  public long lendableBytes() {
    return jobRunning || connectionBytes.get() > slackBytes ? 0 : maxBytes / 6;
  }

  /**
   * Sets the action that makes the cache free the borrowed bytes. The action may run on any thread.
   */
  public void setReclaimAction(Runnable action) {
    reclaim = action;
  }
}
