package dev.flotilla.raft.core.flow;

/**
 * A delay-based congestion window for a link to another data centre. Each sender on the link, such
 * as one group's leader, has a separate window. A sender may have as many bytes unacknowledged as
 * the link delivers in one round trip plus 100 ms. More would only wait in the queues that all
 * groups share.
 *
 * <p>Senders need not know of each other, because each observes the shared queue through the
 * latency of its acknowledgements. A high latency shrinks all windows by the same factor, and each
 * sender then adds the same {@link #MIN_BYTES}, so the windows converge to equal sizes. This is the
 * rule of FAST TCP.
 */
public final class WanCongestionWindow {
  public static final int MIN_BYTES = 128 << 10;
  private static final long MAX_QUEUE_DELAY_NANOS = 100_000_000L;

  private long bytes = MIN_BYTES;

  public long bytes() {
    return bytes;
  }

  /**
   * Adapts to an acknowledgement. {@code inflightBytes} are the bytes in flight when the message
   * was sent, including the message itself.
   */
  public void onAck(long inflightBytes, long latencyNanos, long roundTripNanos) {
    long allowedNanos = roundTripNanos + MAX_QUEUE_DELAY_NANOS;
    double ratio = (double) allowedNanos / Math.max(latencyNanos, roundTripNanos);
    long estimate = MIN_BYTES + (long) (inflightBytes * ratio);
    // Only a late acknowledgement may shrink the window. After a timely one, a low estimate merely
    // means that there was little to send.
    bytes = latencyNanos <= allowedNanos ? Math.max(bytes, estimate) : estimate;
  }

  /** Shrinks the window to its minimum, because the link's capacity is unknown after a loss. */
  public void reset() {
    bytes = MIN_BYTES;
  }
}
