package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTurn;

/**
 * Compares the cluster's estimate of a slot migration's remaining time, taken ten seconds after the
 * start, with the time that actually remained.
 */
final class MoveForecast {
  private static final double DUE_SECONDS = 10;

  private double announcedAt;
  private long announced;
  private double lastSeen;

  /**
   * Records a progress report. Must be called for each report, including the one that reports
   * completion.
   *
   * @param seconds the time since the migration was requested
   */
  void seen(double seconds, long secondsLeft) {
    lastSeen = seconds;
    if (seconds <= DUE_SECONDS) {
      announcedAt = seconds;
      announced = secondsLeft;
    }
  }

  /**
   * Adds the estimated and the actual remaining time to the reading, unless the migration was
   * almost complete after ten seconds.
   */
  Reading addTo(Reading reading) {
    return lastSeen <= DUE_SECONDS + 1
        ? reading
        : reading
            .with(GrowthTurn.ANNOUNCED, (double) announced)
            .with(GrowthTurn.LEFT, lastSeen - announcedAt);
  }
}
