package dev.flotilla.redis.batch;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many commands one commit may hold. Each group's share costs it two log entries
 * whatever its size, so the limit grows with the number of groups. But long commits of several
 * balancers nearly always have a key in common, and would keep aborting each other. So the limit
 * falls back when a long commit meets a lock, and then doubles periodically.
 */
public final class CommitSizing {
  /** The limit after a conflict. */
  public static final int MIN_COMMANDS = 256;

  /** The limit of up to twelve groups. Longer commits over three groups were no faster. */
  public static final int BULK_COMMANDS = 1_024;

  private static final long DOUBLING_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A slower batch has waited for something, and says nothing about the next one. */
  private static final long MAX_NANOS_PER_JOB = 200_000;

  private static final int MAX_DOUBLINGS = 4;

  private static final int MIN_JOBS_TO_AWAIT_TURN = 64;
  private static final int STEPS_UNTIL_TURN = 20;
  private static final long MAX_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

  private volatile long lastConflictNanos;

  /** Confined to the engine loop. */
  private long usualNanosPerJob;

  CommitSizing(long nowNanos) {
    forgetConflicts(nowNanos);
  }

  void forgetConflicts(long nowNanos) {
    lastConflictNanos = nowNanos - MAX_DOUBLINGS * DOUBLING_NANOS;
  }

  /** Returns the limit of one batch. Thread-safe. */
  int maxCommands(int groups, long nowNanos) {
    return Math.min(Math.max(BULK_COMMANDS, MIN_COMMANDS * groups / 3), maxSharedOps(nowNanos));
  }

  /**
   * Returns the limit of batches that share a commit, which would reach the groups at once anyway.
   */
  int maxSharedOps(long nowNanos) {
    int doublings = Math.clamp((nowNanos - lastConflictNanos) / DOUBLING_NANOS, 0, MAX_DOUBLINGS);
    return MIN_COMMANDS << doublings;
  }

  /** Records that a commit of so many commands has met another one's lock. Thread-safe. */
  public void recordConflict(int commands, long nowNanos) {
    if (commands >= MIN_COMMANDS) {
      lastConflictNanos = nowNanos;
    }
  }

  /**
   * Returns how long a batch takes because of its length. If that time counted as a stall, the lane
   * would cut the waiting pipelines into many small batches around the long one's keys.
   */
  public long usualNanos(int jobs) {
    return jobs > MIN_COMMANDS ? jobs * usualNanosPerJob : 0;
  }

  /**
   * Returns how long a batch may wait for other balancers' commits without stalling, if locks on
   * several keys have rejected steps of {@code stepNanos}. The batches that a stall starts would
   * only compete for the same locks.
   */
  public static long turnNanos(int jobs, long stepNanos) {
    return jobs < MIN_JOBS_TO_AWAIT_TURN
        ? 0
        : Math.min(MAX_TURN_NANOS, STEPS_UNTIL_TURN * stepNanos);
  }

  public void recordDuration(int jobs, long nanos) {
    if (jobs > MIN_COMMANDS && nanos / jobs <= MAX_NANOS_PER_JOB) {
      usualNanosPerJob += (nanos / jobs - usualNanosPerJob) / 4;
    }
  }
}
