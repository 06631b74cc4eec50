package dev.flotilla.control.health;

/**
 * The cumulative counters, since startup, from which a node computes its health report. All methods
 * are cheap and thread-safe.
 */
public interface NodeCounters {
  long gcNanos();

  /** Returns the time that the node's Raft event loop has spent working. */
  long loopBusyNanos();

  long requests();

  /** Returns the number of fsyncs whose nanoseconds were in {@code [2^power, 2^(power+1))}. */
  long fsyncs(int power);
}
