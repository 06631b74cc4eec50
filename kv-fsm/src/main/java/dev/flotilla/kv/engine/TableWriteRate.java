package dev.flotilla.kv.engine;

import java.time.Duration;
import java.util.function.LongConsumer;

/**
 * Chooses the rate at which RocksDB's flushes and compactions may write. Thread-safe.
 *
 * <p>A group's replicas flush at the same log position. At full speed they would saturate all their
 * disks at once, and the fsyncs of the Raft log would wait for the whole burst. A fixed limit would
 * let a backlog grow until writes stall. So this one grows while it is used up, and is lifted when
 * a state machine waits.
 */
public final class TableWriteRate {
  /** The interval at which the rate is adjusted. */
  public static final Duration INTERVAL = Duration.ofMillis(250);

  static final long LEAST_BYTES_PER_SECOND = 32L << 20;

  /** A higher rate would leave RocksDB unused credit, with which the next burst would pass. */
  static final long UNLIMITED_BYTES_PER_SECOND = 2L << 30;

  private final LongConsumer limiter;
  private long bytesPerSecond = UNLIMITED_BYTES_PER_SECOND;
  private long lastTotalBytes;

  /** The limiter is told each new rate. There is no limit until {@link #adjust} is called. */
  TableWriteRate(LongConsumer limiter) {
    this.limiter = limiter;
  }

  /** Ends an interval, given the bytes written since startup. */
  synchronized void adjust(long totalBytes) {
    long usedPerSecond = (totalBytes - lastTotalBytes) * 1_000 / INTERVAL.toMillis();
    lastTotalBytes = totalBytes;
    // A writer also spends time computing, so it is held back well before it reaches the limit.
    set(Math.clamp(2 * usedPerSecond, bytesPerSecond / 4, bytesPerSecond + bytesPerSecond / 4));
  }

  synchronized void lift() {
    set(UNLIMITED_BYTES_PER_SECOND);
  }

  private void set(long rate) {
    bytesPerSecond = Math.clamp(rate, LEAST_BYTES_PER_SECOND, UNLIMITED_BYTES_PER_SECOND);
    limiter.accept(bytesPerSecond);
  }
}
