package dev.flotilla.raft.env;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A clock whose monotonic and wall time change only when a test advances them. This class is
 * thread-safe.
 */
public final class ManualClock implements Clock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  // Starts at 1000 s of monotonic time and at 2026-01-01 of wall-clock time.
  private final AtomicLong nanos = new AtomicLong(1_000_000_000_000L);
  private final AtomicLong wallNanos = new AtomicLong(1_767_225_600_000L * NANOS_PER_MILLI);

  @Override
  public long nanoTime() {
    return nanos.get();
  }

  @Override
  public long wallMillis() {
    return Math.floorDiv(wallNanos.get(), NANOS_PER_MILLI);
  }

  public void advanceNanos(long delta) {
    if (delta < 0) {
      throw new IllegalArgumentException("time does not go back by " + delta);
    }
    nanos.addAndGet(delta);
    wallNanos.addAndGet(delta);
  }

  public void advanceMillis(long delta) {
    advanceNanos(delta * NANOS_PER_MILLI);
  }

  /** Sets the wall clock forwards or backwards, without changing the monotonic clock. */
  public void setWallMillis(long millis) {
    wallNanos.set(millis * NANOS_PER_MILLI);
  }
}
