package dev.flotilla.kv.engine;

import java.time.Duration;
import java.util.function.LongConsumer;

/**
 * Chooses the rate at which RocksDB's flushes and compactions may write. Thread-safe.
 *
 * <p>A group's replicas flush at the same log position. At full speed they would saturate all their
 * disks at once, and the fsyncs of the Raft log would wait for the whole burst. A fixed limit would
 * let a backlog grow until writes stall. So this one grows while it is used up, and is lifted when
 * a state machine waits. A full compaction only reclaims space, so during one the limit falls while
 * clients are delayed.
 */
public final class TableWriteRate {
  /** The interval at which the rate is adjusted. */
  public static final Duration INTERVAL = Duration.ofMillis(250);

  static final long LEAST_BYTES_PER_SECOND = 32L << 20;

  static final long YIELDING_BYTES_PER_SECOND = 16L << 20;

  /** The share of background work below which the limit falls. */
  static final double YIELDING_SHARE = 0.5;

  /** Flushes share the limit, so it does not fall for a minute after a state machine has waited. */
  private static final int INTERVALS_AFTER_WAIT = 240;

  /** A higher rate would leave RocksDB unused credit, with which the next burst would pass. */
  static final long UNLIMITED_BYTES_PER_SECOND = 2L << 30;

  private final LongConsumer limiter;
  private long bytesPerSecond = UNLIMITED_BYTES_PER_SECOND;
  private long lastTotalBytes;
  private int urgentIntervalsLeft;

  /** The limiter is told each new rate. There is no limit until {@link #adjust} is called. */
  TableWriteRate(LongConsumer limiter) {
    this.limiter = limiter;
  }

  /**
   * Ends an interval.
   *
   * @param totalBytes the bytes written since startup
   * @param share the node's share of background work, or 1 if no present work can wait
   */
  synchronized void adjust(long totalBytes, double share) {
    long usedPerSecond = (totalBytes - lastTotalBytes) * 1_000 / INTERVAL.toMillis();
    lastTotalBytes = totalBytes;
    urgentIntervalsLeft = Math.max(0, urgentIntervalsLeft - 1);
    if (share < YIELDING_SHARE && urgentIntervalsLeft == 0) {
      set(Math.max(YIELDING_BYTES_PER_SECOND, bytesPerSecond / 2));
      return;
    }
    // A writer also spends time computing, so it is held back well before it reaches the limit.
    long wanted =
        Math.clamp(2 * usedPerSecond, bytesPerSecond / 4, bytesPerSecond + bytesPerSecond / 4);
    set(Math.clamp(wanted, LEAST_BYTES_PER_SECOND, UNLIMITED_BYTES_PER_SECOND));
  }

  synchronized void lift() {
    urgentIntervalsLeft = INTERVALS_AFTER_WAIT;
    set(UNLIMITED_BYTES_PER_SECOND);
  }

  private void set(long rate) {
    bytesPerSecond = rate;
    limiter.accept(bytesPerSecond);
  }
}
