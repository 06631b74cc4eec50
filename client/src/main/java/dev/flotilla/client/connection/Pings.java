package dev.flotilla.client.connection;

import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.common.net.Backoff;
import java.util.Arrays;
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
   * A long round trip is trusted once so many samples in a row are close to the shortest. Distance
   * gives even samples, but a new or busy process does not. Mistaken for distance, its delay would
   * turn off the batching that ends an overload.
   */
  private static final int WARM_UP_PINGS = 4;

  private static final double CLOSE_FACTOR = 1.25;

  /** After so many samples, the shortest is trusted even on a link with much jitter. */
  private static final int MAX_WARM_UP_PINGS = 64;

  /** The interval after the first samples. It doubles, as the process may still be warming up. */
  private static final long FIRST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int MAX_DOUBLINGS = 8;

  private final RoundTrip roundTrip = new RoundTrip();
  private final long[] lastSamples = new long[WARM_UP_PINGS];
  private int warmUpReplies;
  private int doublings;

  /**
   * Whether a sample has shown the node to be in the same data centre. Slow samples do not clear
   * the flag, because large requests and a busy node also delay a ping.
   */
  private boolean isNear;

  private long sentNanos;
  private volatile boolean inFlight;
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
    return !inFlight && nowNanos - dueNanos >= 0;
  }

  /** Returns whether more samples are needed, so the next ping should not wait for a request. */
  boolean isWarmingUp() {
    return warmUpReplies > 0 && roundTripNanos == 0;
  }

  void onSent(long nowNanos) {
    inFlight = true;
    sentNanos = nowNanos;
  }

  void onReply(long nowNanos) {
    if (!inFlight) {
      return;
    }
    roundTrip.add(nowNanos, nowNanos - sentNanos);
    if (roundTripNanos == 0) {
      lastSamples[warmUpReplies++ % WARM_UP_PINGS] = nowNanos - sentNanos;
    }
    // The WAN round-trip time is 0 for a link that is fast enough to be within one data centre.
    boolean looksNear = roundTrip.wanRttNanos() == 0;
    // Only the current sample proves that the node is near; older ones may predate a reconnect.
    isNear |= RoundTrip.wanRtt(nowNanos - sentNanos) == 0;
    if (isNear || roundTripNanos != 0 || hasWarmedUp()) {
      roundTripNanos = isNear && !looksNear ? roundTripNanos : roundTrip.nanos();
      long pause = Backoff.doubled(FIRST_INTERVAL_NANOS, RoundTrip.PERIOD_NANOS, doublings);
      doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
      dueNanos = nowNanos + (isNear ? RoundTrip.PERIOD_NANOS : pause);
    }
    inFlight = false;
  }

  private boolean hasWarmedUp() {
    return warmUpReplies >= MAX_WARM_UP_PINGS
        || (warmUpReplies >= WARM_UP_PINGS
            && Arrays.stream(lastSamples)
                .allMatch(each -> each <= CLOSE_FACTOR * roundTrip.nanos()));
  }

  /** Forgets the outstanding ping, whose reply cannot arrive after a reconnect. */
  void onReconnect() {
    isNear = false;
    inFlight = false;
  }
}
