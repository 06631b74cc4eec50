package dev.flotilla.redis.command;

import java.util.function.LongSupplier;

/** How a command names a time. */
public enum TimeScale {
  SECONDS(1000, true),
  MILLIS(1, true),
  UNIX_SECONDS(1000, false),
  UNIX_MILLIS(1, false);

  /** In milliseconds. */
  public final long unit;

  private final boolean relative;

  TimeScale(long unit, boolean relative) {
    this.unit = unit;
    this.relative = relative;
  }

  /**
   * The time that the amount 0 stands for. The clock may cost a read, so it is asked only if
   * needed.
   */
  public long origin(LongSupplier nowMillis) {
    return relative ? nowMillis.getAsLong() : 0;
  }
}
