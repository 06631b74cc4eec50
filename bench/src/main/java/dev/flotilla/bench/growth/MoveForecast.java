package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTrial;

/**
 * Compares the cluster's estimate of a slot migration's remaining time, taken ten seconds after the
 * start, with the time that actually remained.
 */
final class MoveForecast {
  private static final double ESTIMATE_AT_SECONDS = 10;

  private double estimatedAtSeconds;
  private long estimatedSecondsLeft;
  private double lastReportSeconds;

  /**
   * Records a progress report. Must be called for each report, including the one that reports
   * completion.
   *
   * @param seconds the time since the migration was requested
   */
  void recordProgress(double seconds, long secondsLeft) {
    lastReportSeconds = seconds;
    if (seconds <= ESTIMATE_AT_SECONDS) {
      estimatedAtSeconds = seconds;
      estimatedSecondsLeft = secondsLeft;
    }
  }

  /**
   * Adds the estimated and the actual remaining time to a benchmark's result, unless the migration
   * was almost complete after ten seconds.
   */
  Reading addTo(Reading reading) {
    return lastReportSeconds <= ESTIMATE_AT_SECONDS + 1
        ? reading
        : reading
            .withDetail(GrowthTrial.ESTIMATED_SECONDS_LEFT, (double) estimatedSecondsLeft)
            .withDetail(GrowthTrial.ACTUAL_SECONDS_LEFT, lastReportSeconds - estimatedAtSeconds);
  }
}
