package dev.flotilla.bench.client;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a load generator has seen in one turn.
 *
 * @param leadInSeconds the same load ran for this long before the measured time
 * @param p50Millis 0 if the generator does not tell, like the 99th percentile
 * @param details further figures, by the heads of their columns
 */
public record Reading(
    double perSecond,
    double seconds,
    double leadInSeconds,
    double p50Millis,
    double p99Millis,
    long failures,
    Map<String, Double> details) {

  public Reading(
      double perSecond,
      double seconds,
      double leadInSeconds,
      double p50Millis,
      double p99Millis,
      long failures) {
    this(perSecond, seconds, leadInSeconds, p50Millis, p99Millis, failures, Map.of());
  }

  /** Puts load on a system. */
  public interface Generator {
    /**
     * @param seconds ignored by a generator with a fixed amount of work
     */
    Reading run(int seconds) throws IOException, InterruptedException;
  }

  /** A fixed amount of work that has just been finished. */
  public static Reading of(long operations, long startNanos, long failures) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return new Reading(operations / seconds, seconds, 0, 0, 0, failures);
  }

  /** This reading with one more detail. */
  public Reading with(String name, double figure) {
    Map<String, Double> more = new TreeMap<>(details);
    more.put(name, figure);
    return new Reading(perSecond, seconds, leadInSeconds, p50Millis, p99Millis, failures, more);
  }

  /** This reading with another count of failures. */
  public Reading withFailures(long count) {
    return new Reading(perSecond, seconds, leadInSeconds, p50Millis, p99Millis, count, details);
  }

  /** For a load whose figures mean nothing if a request has failed. */
  public Reading requireNoFailures() throws IOException {
    if (failures > 0) {
      throw new IOException(failures + " requests have failed");
    }
    return this;
  }
}
