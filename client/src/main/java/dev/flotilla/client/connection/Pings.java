package dev.flotilla.client.connection;

import dev.flotilla.proto.link.RoundTrip;
import java.util.concurrent.TimeUnit;

/**
 * Measures a connection's round trip. Other answers would include commits and queues. A ping rides
 * on a batch of requests, so a connection without requests stays quiet.
 *
 * <p>The connection's event loop uses it, and any thread may ask it.
 */
final class Pings {
  /** A process that has just started is slow, so a long round trip counts only after so many. */
  private static final int FIRST_PINGS = 4;

  /** For the same reason, the pauses after those grow from this one. */
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int MAX_DOUBLINGS = 8;

  private final RoundTrip trip = new RoundTrip();
  private int answers;

  /** Once proven, because a ping also waits for large requests and for a busy node. */
  private boolean isNear;

  private long sentNanos;
  private volatile boolean isOpen;
  private volatile long dueNanos;
  private volatile long roundTripNanos;

  Pings(long nowNanos) {
    dueNanos = nowNanos;
  }

  /** 0 = unknown. */
  long roundTripNanos() {
    return roundTripNanos;
  }

  boolean isDue(long nowNanos) {
    return !isOpen && nowNanos - dueNanos >= 0;
  }

  /** Whether the next ping should not wait for a request. */
  boolean isUnsettled() {
    return answers > 0 && roundTripNanos == 0;
  }

  void sent(long nowNanos) {
    isOpen = true;
    sentNanos = nowNanos;
  }

  void answered(long nowNanos) {
    if (!isOpen) {
      return;
    }
    trip.add(nowNanos, nowNanos - sentNanos);
    answers = Math.min(answers + 1, FIRST_PINGS + MAX_DOUBLINGS);
    boolean looksNear = trip.distanceNanos() == 0;
    // Only this sample proves it, because older ones may be of another stream.
    isNear |= RoundTrip.distance(nowNanos - sentNanos) == 0;
    if (isNear || answers >= FIRST_PINGS || roundTripNanos != 0) {
      roundTripNanos = isNear && !looksNear ? roundTripNanos : trip.nanos();
      long pause = FIRST_PAUSE_NANOS << Math.max(0, answers - FIRST_PINGS);
      dueNanos =
          nowNanos + (isNear ? RoundTrip.PERIOD_NANOS : Math.min(pause, RoundTrip.PERIOD_NANOS));
    }
    isOpen = false;
  }

  /** The stream is a new one, so no answer will come. */
  void lost() {
    isNear = false;
    isOpen = false;
  }
}
