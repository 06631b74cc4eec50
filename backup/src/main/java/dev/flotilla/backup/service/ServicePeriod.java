package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.write.Pruner;
import dev.flotilla.raft.env.Clock;
import java.time.Duration;

/**
 * The backup service's retention period, extended so that a clock jump does not expire backups. On
 * a single machine the cluster and the service share a clock, and a forward jump looks like a gap
 * in the restorable times. A gap therefore counts as at most a tenth of the period.
 */
final class ServicePeriod implements Pruner.Period {
  private static final int GAPS_PER_PERIOD = 10;

  private final long keepMillis;
  private final Clock clock;

  // The newest restorable time, and when the service first observed that value.
  private long newestMillis = -1;
  private long newestSinceNanos;

  ServicePeriod(Duration keep, Clock clock) {
    this.keepMillis = keep.toMillis();
    this.clock = clock;
  }

  @Override
  public long millis(Generation found, long groupMillis) {
    if (found.newestMillis() != newestMillis) {
      newestMillis = found.newestMillis();
      newestSinceNanos = clock.nanoTime();
    }
    // Time that elapsed on the monotonic clock is real and counts in full, so that full storage is
    // eventually freed.
    long watched = Duration.ofNanos(clock.nanoTime() - newestSinceNanos).toMillis();
    long counted = 0;
    long skipped = 0;
    long at = groupMillis;
    for (RestorableRange range : found.ranges().reversed()) {
      if (range.fromMillis() > at) {
        continue;
      }
      long end = Math.min(at, range.toMillis());
      long gap = Math.min(at - end, keepMillis / GAPS_PER_PERIOD + watched);
      if (counted + gap >= keepMillis) {
        break;
      }
      skipped += at - end - gap;
      counted += gap + end - range.fromMillis();
      at = range.fromMillis();
      watched = 0;
    }
    return keepMillis + skipped;
  }
}
