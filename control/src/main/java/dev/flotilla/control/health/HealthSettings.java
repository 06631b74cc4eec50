package dev.flotilla.control.health;

import java.time.Duration;

/**
 * All waits of failure detection and scoring.
 *
 * @param interval between two reports of a node, and two heartbeats of a balancer
 * @param window how far back a report looks
 * @param allowedPause a silence that failure detection adds to the usual one
 * @param minDeviation the least standard deviation that it assumes of the intervals
 * @param degradedAfter how long a score must be below 50
 * @param recoveredAfter how long the score of a degraded node must be above 80
 * @param deadAfter how long a node must be suspect
 * @param remembersReturns how long a mark says that its node is back from a silence
 */
public record HealthSettings(
    Duration interval,
    Duration window,
    Duration allowedPause,
    Duration minDeviation,
    Duration degradedAfter,
    Duration recoveredAfter,
    Duration deadAfter,
    Duration remembersReturns) {

  public static final HealthSettings DEFAULT =
      new HealthSettings(
          Duration.ofMillis(500),
          Duration.ofSeconds(10),
          Duration.ofSeconds(1),
          Duration.ofMillis(100),
          Duration.ofSeconds(30),
          Duration.ofMinutes(5),
          Duration.ofMinutes(10),
          Duration.ZERO);

  /** With the waits that operators can set. */
  public HealthSettings withWaits(
      Duration degradedAfter, Duration recoveredAfter, Duration deadAfter) {
    return new HealthSettings(
        interval,
        window,
        allowedPause,
        minDeviation,
        degradedAfter,
        recoveredAfter,
        deadAfter,
        remembersReturns);
  }

  public HealthSettings withRememberedReturns(Duration time) {
    return new HealthSettings(
        interval,
        window,
        allowedPause,
        minDeviation,
        degradedAfter,
        recoveredAfter,
        deadAfter,
        time);
  }

  long intervalNanos() {
    return interval.toNanos();
  }

  /** A process that starts on a busy machine may need this long to connect. */
  long connectNanos() {
    return 3 * window.toNanos();
  }

  /** A link without an answer for this long is silent. */
  long silenceNanos() {
    return 3 * intervalNanos();
  }
}
