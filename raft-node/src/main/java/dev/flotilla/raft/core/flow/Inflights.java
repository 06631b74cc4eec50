package dev.flotilla.raft.core.flow;

import java.util.ArrayDeque;

/**
 * The sliding window of appends sent to one follower and not yet acknowledged. Their number and
 * bytes are limited, so that a slow follower is not overloaded (Raft thesis §10.2.2). A distant
 * follower (one in another data centre) may have more appends in flight, since each takes longer,
 * but only as many bytes as its congestion window ({@link WanCongestionWindow}) allows.
 *
 * <p>Each append records the heartbeat round that was current when it was sent. Messages between
 * two nodes keep their order, and a follower replies in order. So when a <em>later</em> round is
 * acknowledged and the append is not, the append or its reply was lost.
 *
 * <p>Invariant: {@code bytes} is the sum over the window; last indexes ascend.
 */
public final class Inflights {
  /**
   * The multiplier of the append limit for a distant follower. With the default limit, it allows
   * 27,000 appends per second at a round-trip time of 150 ms.
   */
  private static final long DISTANT_APPENDS_FACTOR = 16;

  /** An append in flight, with the bytes in flight when it was sent, including its own. */
  private record Sent(long lastIndex, int bytes, long round, long atNanos, long inflightBytes) {}

  private final int maxAppends;
  private final long maxBytes;
  private final ArrayDeque<Sent> appends = new ArrayDeque<>();
  private final WanCongestionWindow distantWindow = new WanCongestionWindow();
  private long bytes;
  private long rttNanos;

  public Inflights(int maxAppends, long maxBytes) {
    this.maxAppends = maxAppends;
    this.maxBytes = maxBytes;
  }

  /** Sets the round-trip time, which is 0 unless the follower is distant. */
  public void setRoundTrip(long roundTripNanos) {
    rttNanos = roundTripNanos;
  }

  public boolean isCrossDataCentre() {
    return rttNanos > 0;
  }

  public boolean isFull() {
    long limit = isCrossDataCentre() ? DISTANT_APPENDS_FACTOR * maxAppends : maxAppends;
    return appends.size() >= limit || bytes >= maxBytes || availableBytes() <= 0;
  }

  /** Returns the bytes left in the congestion window. An append's first entry may exceed them. */
  public long availableBytes() {
    return isCrossDataCentre() ? distantWindow.bytes() - bytes : Long.MAX_VALUE;
  }

  public long bytes() {
    return bytes;
  }

  public int count() {
    return appends.size();
  }

  public void add(long lastIndex, int appendBytes, long round, long nowNanos) {
    if (isFull()) {
      throw new IllegalStateException("append sent beyond a full window");
    }
    bytes += appendBytes;
    appends.addLast(new Sent(lastIndex, appendBytes, round, nowNanos, bytes));
  }

  /** Removes every append that ends at or before {@code matchIndex}. */
  public void acknowledge(long matchIndex, long nowNanos) {
    while (!appends.isEmpty() && appends.getFirst().lastIndex <= matchIndex) {
      Sent sent = appends.removeFirst();
      bytes -= sent.bytes;
      if (isCrossDataCentre()) {
        distantWindow.onAck(sent.inflightBytes, nowNanos - sent.atNanos, rttNanos);
      }
    }
  }

  /** Returns whether an append that was sent before {@code round} is still unacknowledged. */
  public boolean hasOlderThan(long round) {
    return !appends.isEmpty() && appends.getFirst().round < round;
  }

  public void clear() {
    appends.clear();
    bytes = 0;
    distantWindow.reset();
  }
}
