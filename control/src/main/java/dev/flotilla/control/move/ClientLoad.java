package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import java.util.Map;
import java.util.TreeMap;

/**
 * Knows which groups are serving clients. Their moves take short steps, which cost more in total.
 * How often a step may run is decided by the group's leader.
 */
final class ClientLoad {
  private static final long SAMPLE_NANOS = 100_000_000L;

  /** The request rate in a sample up to which a group counts as idle. */
  private static final int IDLE_PER_SECOND = 10;

  /** A busy group is sampled for this long, because balancers report cached reads in batches. */
  private static final long BUSY_SAMPLE_NANOS = 2_000_000_000L;

  private record Reading(long nanos, long requests) {}

  private final Timers timers;
  private final Map<Integer, Reading> readings = new TreeMap<>();
  private final Map<Integer, Boolean> isBusy = new TreeMap<>();

  private boolean isIgnored;

  ClientLoad(Timers timers) {
    this.timers = timers;
  }

  /** Lets moves ignore clients if the operator gives background work all the time. */
  void setBackgroundPercent(int percent) {
    isIgnored = percent == 100;
  }

  /** Records a group's cumulative request count, which restarts when the leader changes. */
  void record(int group, long requests) {
    Reading now = new Reading(timers.nanoTime(), requests);
    Reading last = readings.get(group);
    if (last != null && requests >= last.requests) {
      if (now.nanos - last.nanos
          < (isBusy.getOrDefault(group, false) ? BUSY_SAMPLE_NANOS : SAMPLE_NANOS)) {
        return;
      }
      isBusy.put(
          group,
          (requests - last.requests) * 1e9 > (double) IDLE_PER_SECOND * (now.nanos - last.nanos));
    }
    readings.put(group, now);
  }

  /** Discards the readings, which would be stale by the next resharding. */
  void reset() {
    readings.clear();
    isBusy.clear();
  }

  /**
   * Returns whether the move's source or target is serving clients. The source reports within a few
   * steps, and counts as busy until then. The target reports only once per move.
   */
  boolean affects(Move move) {
    return !isIgnored
        && (isBusy.getOrDefault(move.getSource(), true)
            || isBusy.getOrDefault(move.getTarget(), false));
  }
}
