package dev.flotilla.redis.command;

import java.util.function.LongSupplier;

/**
 * The way a command expresses a time: in seconds or milliseconds, and relative to the current time
 * or as a Unix timestamp.
 */
public enum TimeScale {
  SECONDS(1000, /* relative= */ true),
  MILLIS(1, /* relative= */ true),
  UNIX_SECONDS(1000, /* relative= */ false),
  UNIX_MILLIS(1, /* relative= */ false);

  public final long unitMillis;

  private final boolean relative;

  TimeScale(long unitMillis, boolean relative) {
    this.unitMillis = unitMillis;
    this.relative = relative;
  }

  /**
   * Returns the Unix time in milliseconds that a value of 0 represents. {@code nowMillis} is called
   * only for relative times, because keys expire by the Raft groups' clock, and reading that may
   * take a request.
   */
  public long origin(LongSupplier nowMillis) {
    return origin(nowMillis, () -> 0);
  }

  /** Like {@link #origin(LongSupplier)}, on a clock that is ahead of the wall clock. */
  public long origin(LongSupplier nowMillis, LongSupplier aheadMillis) {
    return (relative ? nowMillis : aheadMillis).getAsLong();
  }
}
