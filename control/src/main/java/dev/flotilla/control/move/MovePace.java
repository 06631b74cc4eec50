package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.Pace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Estimates the throughput of moves (slot migrations) from their end-to-end durations, including
 * throttling and cleanup. Under client load, the estimator also sizes each move to take a few
 * seconds, so that an estimate of the remaining time is available early.
 */
final class MovePace {
  private static final long MOVE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * The round trips added to a move's target duration. Even the smallest move has about twenty
   * steps, whose latency must not dominate.
   */
  private static final int MOVE_ROUND_TRIPS = 80;

  /**
   * The minimum time that the samples must span. The first moves are small, so their fixed costs
   * would distort an earlier estimate.
   */
  private static final long MIN_SPAN_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The sliding window of the estimate, which lets it follow changes in load and throttling. */
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int MAX_MARKS = 1_024;

  /** The cumulative number of slots that had been moved at a point in time. */
  private record Mark(long nanos, long slots) {}

  private final MoveSettings settings;
  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private final Deque<Mark> marks = new ArrayDeque<>();
  private long loadedBytes;

  MovePace(MoveSettings settings, LongSupplier nanoTime, LongSupplier wallMillis) {
    this.settings = settings;
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
  }

  /** Discards the measurements. Called when no slots are left to move. */
  void forget() {
    marks.clear();
    loadedBytes = 0;
  }

  /** Returns the maximum size of the next move. */
  long maxBytes(boolean loaded) {
    return loaded
        ? Math.min(Math.max(loadedBytes, settings.firstBytes()), settings.maxBytes())
        : settings.maxBytes();
  }

  /** Records a move that this process ran from start to finish. */
  void ended(Move move, long beganNanos, boolean loaded, long distanceNanos) {
    long now = nanoTime.getAsLong();
    if (loaded) {
      long wantedNanos = MOVE_NANOS + MOVE_ROUND_TRIPS * distanceNanos;
      loadedBytes = (long) ((double) move.getBytes() * wantedNanos / Math.max(1, now - beganNanos));
    }
    if (!marks.isEmpty() && beganNanos - marks.getLast().nanos() >= WINDOW_NANOS) {
      marks.clear(); // An outage does not predict the rate of later moves.
    }
    if (marks.isEmpty()) {
      marks.add(new Mark(beganNanos, 0));
    }
    marks.add(new Mark(now, marks.getLast().slots() + move.getSlotsCount()));
    Mark first = marks.removeFirst();
    while (marks.size() >= MAX_MARKS || now - marks.getFirst().nanos() >= WINDOW_NANOS) {
      first = marks.removeFirst();
    }
    marks.addFirst(first);
  }

  Optional<Pace> measured() {
    long nanos = marks.isEmpty() ? 0 : marks.getLast().nanos() - marks.getFirst().nanos();
    return nanos < MIN_SPAN_NANOS
        ? Optional.empty()
        : Optional.of(
            Pace.newBuilder()
                .setSlots(marks.getLast().slots() - marks.getFirst().slots())
                .setMillis(TimeUnit.NANOSECONDS.toMillis(nanos))
                .setMeasuredAtMillis(wallMillis.getAsLong())
                .build());
  }
}
