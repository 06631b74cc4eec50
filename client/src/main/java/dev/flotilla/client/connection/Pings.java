package dev.flotilla.client.connection;

import dev.flotilla.proto.link.RoundTrip;
import java.util.concurrent.TimeUnit;

/**
 * Measures a connection's round-trip time with pings, because the latency of other replies includes
 * commits and queueing. Pings are piggybacked on batches of requests, so an idle connection sends
 * nothing.
 *
 * <p>Only the connection's event loop updates the state, and any thread may read the estimate.
 */
final class Pings {
  /**
   * The number of samples needed before a long round trip is trusted, because a process that has
   * just started is slow.
   */
  private static final int FIRST_PINGS = 4;

  /**
   * The ping interval after the warm-up samples. It starts short and doubles, because the process
   * may still be warming up.
   */
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int MAX_DOUBLINGS = 8;

  private final RoundTrip trip = new RoundTrip();
  private int answers;

  /**
   * Whether a sample has shown the node to be in the same data centre. Slow samples do not clear
   * the flag, because large requests and a busy node also delay a ping.
   */
  private boolean isNear;

  private long sentNanos;
  private volatile boolean isOpen;
  private volatile long dueNanos;
  private volatile long roundTripNanos;

  Pings(long nowNanos) {
    dueNanos = nowNanos;
  }

  /** Returns the estimated round-trip time, or 0 if it is unknown. */
  long roundTripNanos() {
    return roundTripNanos;
  }

  boolean isDue(long nowNanos) {
    return !isOpen && nowNanos - dueNanos >= 0;
  }

  /**
   * Returns whether more warm-up samples are needed, so the next ping should not wait for a
   * request.
   */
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
    // Only the current sample proves that the node is near; older ones may be from another stream.
    isNear |= RoundTrip.distance(nowNanos - sentNanos) == 0;
    if (isNear || answers >= FIRST_PINGS || roundTripNanos != 0) {
      roundTripNanos = isNear && !looksNear ? roundTripNanos : trip.nanos();
      long pause = FIRST_PAUSE_NANOS << Math.max(0, answers - FIRST_PINGS);
      dueNanos =
          nowNanos + (isNear ? RoundTrip.PERIOD_NANOS : Math.min(pause, RoundTrip.PERIOD_NANOS));
    }
    isOpen = false;
  }

  /** Forgets the outstanding ping, whose reply cannot arrive on the new stream. */
  void lost() {
    isNear = false;
    isOpen = false;
  }
}
