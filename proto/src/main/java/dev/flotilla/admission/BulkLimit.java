package dev.flotilla.admission;

/**
 * Limits the bulk work in each {@link Window} while small requests are late, by halving the limit
 * after an interval with late requests, and raising it slowly. Bulk work keeps a least limit, and
 * has no limit when it is alone.
 */
final class BulkLimit {
  /** A small request is late if it takes this much longer than without load. */
  static final long LATE_NANOS = 15_000_000L;

  /** The least limit, at which a pipeline of small writes keeps most of its throughput. */
  static final int MIN_UNITS = 96;

  private static final int REQUESTS_PER_LATE_ONE = 8;
  private static final int MIN_LATE_REQUESTS = 2;
  private static final int INCREASE_PER_INTERVAL = 4;
  private static final int UNUSED_LIMIT = 128;

  /** The time without a small request after which bulk work is alone. */
  private static final long ALONE_NANOS = 1_000_000_000L;

  private int limit = Window.MAX_UNITS;
  private int mostUsed;
  private int requests;
  private int lateRequests;
  private long intervalStartNanos;

  BulkLimit(long nowNanos) {
    intervalStartNanos = nowNanos;
  }

  int units(long nowNanos) {
    if (nowNanos - intervalStartNanos > ALONE_NANOS) {
      limit = Window.MAX_UNITS;
    }
    return limit;
  }

  /** Records the bulk work that one window has in flight. */
  void recordUse(int units) {
    mostUsed = Math.max(mostUsed, units);
  }

  /** Records how much longer a small request took than without load. */
  void recordDelay(long delayNanos, long nowNanos) {
    requests++;
    lateRequests += delayNanos > LATE_NANOS ? 1 : 0;
    boolean wereLate =
        lateRequests >= MIN_LATE_REQUESTS && lateRequests * REQUESTS_PER_LATE_ONE >= requests;
    // An interval is longer if it takes that to see enough requests.
    if (nowNanos - intervalStartNanos < Window.INTERVAL_NANOS || requests < MIN_LATE_REQUESTS) {
      return;
    }
    int raised = limit + (lateRequests == 0 ? limit / 4 : INCREASE_PER_INTERVAL);
    // A limit that is not used must not grow, or the next burst of bulk work would meet none.
    int next =
        wereLate
            ? Math.min(limit, mostUsed) / 2
            : Math.min(raised, Math.max(UNUSED_LIMIT, 2 * mostUsed));
    limit = Math.clamp(next, MIN_UNITS, Window.MAX_UNITS);
    intervalStartNanos = nowNanos;
    mostUsed = 0;
    requests = 0;
    lateRequests = 0;
  }
}
