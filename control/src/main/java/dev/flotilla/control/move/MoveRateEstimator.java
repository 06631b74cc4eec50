package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.Pace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Estimates the throughput of moves from their end-to-end durations. It also sizes each move to
 * take a few seconds, so that the remaining time can be estimated early.
 */
final class MoveRateEstimator {
  /** On busy cores, starting and handing over a move of any size takes most of a second. */
  private static final long TARGET_DURATION_NANOS = TimeUnit.SECONDS.toNanos(6);

  /**
   * The round trips added to a move's target duration. Even the smallest move has about twenty
   * steps, whose latency must not dominate.
   */
  private static final int MOVE_ROUND_TRIPS = 80;

  /** The samples' minimum span. The first moves are small, so their fixed costs would distort. */
  private static final long MIN_SPAN_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The sliding window of the estimate, which lets it follow changes in load and throttling. */
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int MAX_SAMPLES = 1_024;

  /** The cumulative number of slots that had been moved at a point in time. */
  private record Sample(long nanos, long slots) {}

  private final MoveSettings settings;
  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private long nextBytes;

  MoveRateEstimator(MoveSettings settings, LongSupplier nanoTime, LongSupplier wallMillis) {
    this.settings = settings;
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
  }

  /** Discards the measurements. Called when no slots are left to move. */
  void reset() {
    samples.clear();
    nextBytes = 0;
  }

  /**
   * Returns the maximum size of the next move, whose steps have this {@link MoveCalls#stepScale}.
   */
  long maxBytes(int stepScale) {
    return Math.min(
        Math.max(nextBytes, settings.firstMoveBytes() * stepScale), settings.maxBytes());
  }

  /** Records a move that this process ran from start to finish. */
  void recordMove(Move move, long startNanos, long roundTripNanos) {
    long now = nanoTime.getAsLong();
    long targetNanos = TARGET_DURATION_NANOS + MOVE_ROUND_TRIPS * roundTripNanos;
    nextBytes = (long) ((double) move.getBytes() * targetNanos / Math.max(1, now - startNanos));
    if (!samples.isEmpty() && startNanos - samples.getLast().nanos() >= WINDOW_NANOS) {
      samples.clear(); // After a long gap, the rate must not include the idle time.
    }
    if (samples.isEmpty()) {
      samples.add(new Sample(startNanos, 0));
    }
    samples.add(new Sample(now, samples.getLast().slots() + move.getSlotsCount()));
    Sample first = samples.removeFirst();
    while (samples.size() >= MAX_SAMPLES || now - samples.getFirst().nanos() >= WINDOW_NANOS) {
      first = samples.removeFirst();
    }
    samples.addFirst(first);
  }

  /** Returns the recent migration rate, or empty if the samples span too little time. */
  Optional<Pace> estimate() {
    long nanos = samples.isEmpty() ? 0 : samples.getLast().nanos() - samples.getFirst().nanos();
    return nanos < MIN_SPAN_NANOS
        ? Optional.empty()
        : Optional.of(
            Pace.newBuilder()
                .setSlots(samples.getLast().slots() - samples.getFirst().slots())
                .setMillis(TimeUnit.NANOSECONDS.toMillis(nanos))
                .setMeasuredAtMillis(wallMillis.getAsLong())
                .build());
  }
}
