package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.write.Pruner;
import dev.flotilla.raft.env.Clock;
import java.time.Duration;

/**
 * The backup service's retention period, which counts back from the time that the cluster reports
 * and is extended so that a clock jump does not expire backups. If the cluster and the service
 * share a machine, comparing their clocks does not reveal a forward jump, which makes all backups
 * look old. But the jump leaves a gap in the restorable times, so each gap counts as at most a
 * tenth of the period.
 */
final class ServiceRetentionPeriod implements Pruner.RetentionPeriod {
  private static final int GAPS_PER_PERIOD = 10;

  private final long retentionMillis;
  private final Clock clock;

  // The newest restorable time, and when the service first observed that value.
  private long newestMillis = -1;
  private long newestSinceNanos;

  ServiceRetentionPeriod(Duration retention, Clock clock) {
    this.retentionMillis = retention.toMillis();
    this.clock = clock;
  }

  @Override
  public long millis(Generation archived, long clusterMillis) {
    if (archived.newestMillis() != newestMillis) {
      newestMillis = archived.newestMillis();
      newestSinceNanos = clock.nanoTime();
    }
    // The part of the latest gap that elapsed on the monotonic clock is no clock jump, and counts
    // in full. Otherwise full backup storage would stay full: it stops new backups, all later time
    // is one gap, and the old backups would never expire.
    long observedGapMillis = Duration.ofNanos(clock.nanoTime() - newestSinceNanos).toMillis();
    long counted = 0;
    long skipped = 0;
    long cursorMillis = clusterMillis;
    for (RestorableRange range : archived.ranges().reversed()) {
      if (range.fromMillis() > cursorMillis) {
        continue;
      }
      long end = Math.min(cursorMillis, range.toMillis());
      long gap =
          Math.min(cursorMillis - end, retentionMillis / GAPS_PER_PERIOD + observedGapMillis);
      if (counted + gap >= retentionMillis) {
        break;
      }
      skipped += cursorMillis - end - gap;
      counted += gap + end - range.fromMillis();
      cursorMillis = range.fromMillis();
      observedGapMillis = 0;
    }
    return retentionMillis + skipped;
  }
}
