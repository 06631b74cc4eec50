package dev.flotilla.control.health;

import java.time.Duration;

/**
 * The timing parameters of phi accrual failure detection and of node health scores.
 *
 * @param interval the time between two polls of a node's health report, and between two heartbeats
 *     from a balancer to a node
 * @param window the period that a report covers
 * @param allowedPause the delay that the failure detector tolerates beyond the usual interval
 * @param minDeviation the minimum standard deviation that it assumes for the intervals
 * @param degradedAfter how long a node's score must be below 50 before the node is degraded
 * @param recoveredAfter how long a degraded node's score must be above 80 before it has recovered
 * @param deadAfter how long a node must be suspect before it is declared dead
 * @param rejoinRetention how long the cluster remembers when an unreachable node came back, in
 *     order to delay giving it leaderships
 */
public record HealthSettings(
    Duration interval,
    Duration window,
    Duration allowedPause,
    Duration minDeviation,
    Duration degradedAfter,
    Duration recoveredAfter,
    Duration deadAfter,
    Duration rejoinRetention) {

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

  /** Returns a copy with the given values for the delays that operators can configure. */
  public HealthSettings withDelays(
      Duration degradedAfter, Duration recoveredAfter, Duration deadAfter) {
    return new HealthSettings(
        interval,
        window,
        allowedPause,
        minDeviation,
        degradedAfter,
        recoveredAfter,
        deadAfter,
        rejoinRetention);
  }

  public HealthSettings withRejoinRetention(Duration time) {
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

  /** Returns the time allowed for a first connection, which can be slow on a busy machine. */
  long connectTimeoutNanos() {
    return 3 * window.toNanos();
  }

  /** Returns the time without a heartbeat response after which a link counts as unresponsive. */
  long heartbeatTimeoutNanos() {
    return 3 * intervalNanos();
  }
}
