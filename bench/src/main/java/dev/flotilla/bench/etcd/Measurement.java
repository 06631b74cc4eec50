package dev.flotilla.bench.etcd;

import org.HdrHistogram.Histogram;

/** An operation that is repeated and timed. */
public interface Measurement {
  /**
   * Repeats the operation for the given duration. Returns the latencies in nanoseconds.
   *
   * @throws IllegalStateException if the server refuses or does not answer
   */
  Histogram run(long nanos) throws InterruptedException;
}
