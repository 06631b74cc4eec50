package dev.flotilla.control.health;

/** What a node has counted since it started. All methods are cheap and thread-safe. */
public interface NodeCounters {
  long gcNanos();

  long loopBusyNanos();

  long requests();

  /** Fsyncs that took from {@code 2^power} to below {@code 2^(power+1)} nanoseconds. */
  long fsyncs(int power);
}
