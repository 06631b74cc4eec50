package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.Pace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures how fast slots move, from whole moves with their rests and deletions. Under load it
 * keeps each move to a few seconds, so that the time left is soon known.
 */
final class MovePace {
  private static final long MOVE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** A move has some twenty steps however small it is, which must not take most of its time. */
  private static final int MOVE_ROUND_TRIPS = 80;

  /** The first moves are small, so their fixed costs would distort an earlier estimate. */
  private static final long MIN_SPAN_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Older moves are forgotten, so that the estimate follows the load and the budget. */
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int MAX_MARKS = 1_024;

  /** So many slots had moved by this time. */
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

  /** Nothing is left to move. */
  void forget() {
    marks.clear();
    loadedBytes = 0;
  }

  /** The most bytes of the next move. */
  long maxBytes(boolean loaded) {
    return loaded
        ? Math.min(Math.max(loadedBytes, settings.firstBytes()), settings.maxBytes())
        : settings.maxBytes();
  }

  /** Notes a move that this driver has taken from its beginning to its end. */
  void ended(Move move, long beganNanos, boolean loaded, long distanceNanos) {
    long now = nanoTime.getAsLong();
    if (loaded) {
      long wantedNanos = MOVE_NANOS + MOVE_ROUND_TRIPS * distanceNanos;
      loadedBytes = (long) ((double) move.getBytes() * wantedNanos / Math.max(1, now - beganNanos));
    }
    if (!marks.isEmpty() && beganNanos - marks.getLast().nanos() >= WINDOW_NANOS) {
      marks.clear(); // an outage says nothing about the moves that follow it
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
