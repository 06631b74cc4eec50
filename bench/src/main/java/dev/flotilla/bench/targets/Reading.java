package dev.flotilla.bench.targets;

import java.io.IOException;

/**
 * What a load generator has seen in one turn.
 *
 * @param leadInSeconds the same load ran for this long before the measured time
 * @param p50Millis 0 if the generator does not tell, like the 99th percentile
 */
record Reading(
    double perSecond,
    double seconds,
    double leadInSeconds,
    double p50Millis,
    double p99Millis,
    long failures) {

  /** Puts load on a system. */
  interface Generator {
    /**
     * @param seconds ignored by a generator with a fixed amount of work
     */
    Reading run(int seconds) throws IOException, InterruptedException;
  }

  /** A fixed amount of work that has just been finished. */
  static Reading of(long operations, long startNanos, long failures) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return new Reading(operations / seconds, seconds, 0, 0, 0, failures);
  }
}
