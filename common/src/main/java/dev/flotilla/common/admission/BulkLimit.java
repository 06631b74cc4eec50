package dev.flotilla.common.admission;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bulk work in each {@link Window} while small requests are late, by halving the limit
 * after an interval with late requests, and raising it slowly. Bulk work keeps a least limit, and
 * has no limit when it is alone. One large value at a time can still be too much, as during a
 * compaction, so a group's bulk requests also pause while its own small ones are very late.
 *
 * <p>Groups share nodes and balancers, so late requests of any group count for all. But a group
 * whose own small requests stay on time is not held back for a slow one.
 */
final class BulkLimit {
  /** A small request is late if it takes this much longer than without load. */
  static final long LATE_NANOS = 8_000_000L;

  private static final long VERY_LATE_NANOS = 14_000_000L;

  /** How long bulk work keeps pausing after a very late request. */
  private static final long PAUSING_NANOS = 150_000_000L;

  /** The least limit, at which values of 20 kB go to a group one at a time. */
  static final int MIN_UNITS = 48;

  /**
   * The least size of a batch, at which a pipeline of small writes keeps most of its throughput.
   */
  static final int MIN_BATCH_UNITS = 96;

  private static final int REQUESTS_PER_LATE_ONE = 16;
  private static final int MIN_LATE_REQUESTS = 2;
  private static final int INCREASE_PER_INTERVAL = 4;
  private static final int UNUSED_LIMIT = 128;

  /** The intervals with small requests, none of them late, after which a group is on time. */
  private static final int ON_TIME_INTERVALS = 10;

  /** The time without a small request after which bulk work is alone. */
  private static final long ALONE_NANOS = 1_000_000_000L;

  /** A limit, and the measurements of the current interval. */
  private static final class Limit {
    int units;
    int mostUsed;
    int requests;
    int lateRequests;
    int onTimeIntervals;
    @Nullable Long veryLateNanos;

    Limit(int units) {
      this.units = units;
    }

    void count(boolean isLate) {
      requests++;
      lateRequests += isLate ? 1 : 0;
    }

    void adjust() {
      boolean wereLate =
          lateRequests >= MIN_LATE_REQUESTS && lateRequests * REQUESTS_PER_LATE_ONE >= requests;
      int raised = units + (lateRequests == 0 ? units / 4 : INCREASE_PER_INTERVAL);
      // A limit that is not used must not grow, or the next burst of bulk work would meet none.
      int next =
          wereLate
              ? Math.min(units, mostUsed) / 2
              : Math.min(raised, Math.max(UNUSED_LIMIT, 2 * mostUsed));
      units = Math.clamp(next, MIN_UNITS, Window.MAX_UNITS);
      onTimeIntervals =
          lateRequests > 0
              ? 0
              : Math.min(ON_TIME_INTERVALS, onTimeIntervals + Math.min(1, requests));
      mostUsed = 0;
      requests = 0;
      lateRequests = 0;
    }
  }

  private final Limit common = new Limit(Window.MAX_UNITS);
  private final Map<Integer, Limit> byGroup = new HashMap<>();
  private long intervalStartNanos;

  BulkLimit(long nowNanos) {
    intervalStartNanos = nowNanos;
  }

  boolean pauses(int group, long nowNanos) {
    Long sinceNanos = byGroup.getOrDefault(group, common).veryLateNanos;
    return sinceNanos != null && nowNanos - sinceNanos < PAUSING_NANOS;
  }

  /** Returns the limit for a group, or for {@link Window#NO_SINGLE_GROUP}. */
  int units(int group, long nowNanos) {
    if (nowNanos - intervalStartNanos > ALONE_NANOS) {
      common.units = Window.MAX_UNITS;
      byGroup.clear();
    }
    return byGroup.getOrDefault(group, common).units;
  }

  /** Records the bulk work that one window has in flight. */
  void recordUse(int group, int units) {
    Limit own = byGroup.getOrDefault(group, common);
    own.mostUsed = Math.max(own.mostUsed, units);
    common.mostUsed = Math.max(common.mostUsed, units);
  }

  /** Records how much longer a small request took than without load. */
  void recordDelay(int group, long delayNanos, long nowNanos) {
    boolean isLate = delayNanos > LATE_NANOS;
    common.count(isLate);
    if (group != Window.NO_SINGLE_GROUP) {
      Limit own = byGroup.computeIfAbsent(group, unused -> new Limit(common.units));
      own.count(isLate);
      if (delayNanos > VERY_LATE_NANOS) {
        own.veryLateNanos = nowNanos;
      }
    }
    // An interval is longer if it takes that to see enough requests.
    if (nowNanos - intervalStartNanos < Window.INTERVAL_NANOS
        || common.requests < MIN_LATE_REQUESTS) {
      return;
    }
    intervalStartNanos = nowNanos;
    common.adjust();
    for (Limit own : byGroup.values()) {
      // An interval without small requests is no proof that they would be on time.
      int most = own.requests > 0 ? Window.MAX_UNITS : own.units / 2;
      own.adjust();
      boolean isOnTime = own.onTimeIntervals == ON_TIME_INTERVALS;
      own.units = Math.max(common.units, isOnTime ? Math.min(own.units, most) : 0);
    }
  }
}
