package dev.flotilla.raft.core.flow;

/**
 * How many bytes one sender may have unanswered on a link to another site: as many as are delivered
 * in a round trip and 100 ms. More would only wait in the queues that all groups share.
 *
 * <p>Senders need not know of each other, because each sees the common queue in the time that its
 * answers take. Each may add {@link #MIN_BYTES} to what it has measured, so their shares become
 * equal. This is the rule of FAST TCP.
 */
public final class DistantWindow {
  public static final int MIN_BYTES = 128 << 10;
  private static final long QUEUE_NANOS = 100_000_000L;

  private long bytes = MIN_BYTES;

  public long bytes() {
    return bytes;
  }

  /**
   * @param unansweredBytes when the answered message was sent, itself included
   */
  public void answered(long unansweredBytes, long tookNanos, long roundTripNanos) {
    long allowedNanos = roundTripNanos + QUEUE_NANOS;
    double share = (double) allowedNanos / Math.max(tookNanos, roundTripNanos);
    long fitting = MIN_BYTES + (long) (unansweredBytes * share);
    // A timely answer to few bytes does not show that more would have been late.
    bytes = tookNanos <= allowedNanos ? Math.max(bytes, fitting) : fitting;
  }

  /** After a loss nothing is known of the link. */
  public void reset() {
    bytes = MIN_BYTES;
  }
}
