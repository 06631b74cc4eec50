package dev.flotilla.bench.client;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * The client-side result of one measured run of a load generator.
 *
 * @param perSecond the successful operations per second
 * @param leadInSeconds how long the load ran before the measurement began
 * @param p50Millis the median latency; like {@code p99Millis}, 0 if the generator does not report
 *     it
 * @param details additional metrics, by their column headings in the report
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

  /** A load generator. */
  public interface Generator {
    /**
     * Runs the load and returns the result.
     *
     * @param seconds the duration, which a generator with a fixed amount of work ignores
     */
    Reading run(int seconds) throws IOException, InterruptedException;
  }

  /**
   * Returns the result of a fixed number of operations that began at {@code startNanos} and have
   * just finished.
   */
  public static Reading of(long operations, long startNanos, long failures) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return new Reading(operations / seconds, seconds, 0, 0, 0, failures);
  }

  /** Returns a copy with an additional metric. */
  public Reading withDetail(String name, double value) {
    Map<String, Double> more = new TreeMap<>(details);
    more.put(name, value);
    return new Reading(perSecond, seconds, leadInSeconds, p50Millis, p99Millis, failures, more);
  }

  /** Returns a copy with the given failure count. */
  public Reading withFailures(long count) {
    return new Reading(perSecond, seconds, leadInSeconds, p50Millis, p99Millis, count, details);
  }

  /**
   * Returns this reading, or throws if any request failed. Used where failures would invalidate the
   * measurement.
   */
  public Reading requireNoFailures() throws IOException {
    if (failures > 0) {
      throw new IOException(failures + " requests have failed");
    }
    return this;
  }
}
