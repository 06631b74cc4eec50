package dev.flotilla.bench.etcd;

import org.HdrHistogram.Histogram;

/** A benchmark of the etcd API that repeats and times one operation. */
public interface Measurement {
  /**
   * Repeats the operation for the given duration, and returns the latencies in nanoseconds.
   *
   * @throws IllegalStateException if the server rejects a request or does not respond
   */
  Histogram run(long nanos) throws InterruptedException;
}
