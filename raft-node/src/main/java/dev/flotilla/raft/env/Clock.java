package dev.flotilla.raft.env;

/** A monotonic clock and a wall clock. */
public interface Clock {
  /** Returns monotonic nanoseconds from an arbitrary origin, for timeouts and durations. */
  long nanoTime();

  /** Returns the milliseconds since 1970. The value may jump, so it must not measure durations. */
  long wallMillis();
}
