package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.GrowthTurn;

/** What a move has announced when it was ten seconds old, and how long it then really took. */
final class MoveForecast {
  private static final double DUE_SECONDS = 10;

  private double announcedAt;
  private long announced;
  private double lastSeen;

  /**
   * Takes each answer of the cluster, up to the one which says that the move is done.
   *
   * @param seconds since the move was asked for
   */
  void seen(double seconds, long secondsLeft) {
    lastSeen = seconds;
    if (seconds <= DUE_SECONDS) {
      announcedAt = seconds;
      announced = secondsLeft;
    }
  }

  /** A move that was all but done by then owes no forecast. */
  Reading addTo(Reading reading) {
    return lastSeen <= DUE_SECONDS + 1
        ? reading
        : reading
            .with(GrowthTurn.ANNOUNCED, (double) announced)
            .with(GrowthTurn.LEFT, lastSeen - announcedAt);
  }
}
