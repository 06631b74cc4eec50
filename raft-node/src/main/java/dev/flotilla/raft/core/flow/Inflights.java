package dev.flotilla.raft.core.flow;

import java.util.ArrayDeque;

/**
 * The appends sent to one follower and not yet acknowledged. Their number and bytes are limited, so
 * that a slow follower is not overloaded (thesis 10.2.2). A follower in another site gets more
 * appends, since each is under way for longer, but only the bytes of a {@link DistantWindow}.
 *
 * <p>Each append records the heartbeat round that was current when it was sent. Messages between
 * two nodes keep their order, and a follower answers in order. So when a LATER round is answered
 * and the append is not, the append or its answer was lost.
 *
 * <p>Invariant: {@code bytes} is the sum over the window; last indexes ascend.
 */
public final class Inflights {
  /** With the default limit, enough for 27,000 appends a second at 150 ms. */
  private static final long DISTANT_APPENDS_FACTOR = 16;

  /**
   * @param unansweredBytes of the window when it was sent, with its own
   */
  private record Sent(long lastIndex, int bytes, long round, long atNanos, long unansweredBytes) {}

  private final int maxAppends;
  private final long maxBytes;
  private final ArrayDeque<Sent> appends = new ArrayDeque<>();
  private final DistantWindow distantWindow = new DistantWindow();
  private long bytes;
  private long distanceNanos;

  public Inflights(int maxAppends, long maxBytes) {
    this.maxAppends = maxAppends;
    this.maxBytes = maxBytes;
  }

  /**
   * @param roundTripNanos to a follower in another site; otherwise 0
   */
  public void setDistance(long roundTripNanos) {
    distanceNanos = roundTripNanos;
  }

  public boolean isDistant() {
    return distanceNanos > 0;
  }

  public boolean isFull() {
    long limit = isDistant() ? DISTANT_APPENDS_FACTOR * maxAppends : maxAppends;
    return appends.size() >= limit || bytes >= maxBytes || room() <= 0;
  }

  /** The bytes that the link has room for. An append may exceed them by its first entry. */
  public long room() {
    return isDistant() ? distantWindow.bytes() - bytes : Long.MAX_VALUE;
  }

  public int count() {
    return appends.size();
  }

  public void sent(long lastIndex, int appendBytes, long round, long nowNanos) {
    if (isFull()) {
      throw new IllegalStateException("append sent beyond a full window");
    }
    bytes += appendBytes;
    appends.addLast(new Sent(lastIndex, appendBytes, round, nowNanos, bytes));
  }

  /** Removes every append that ends at or before {@code matchIndex}. */
  public void acknowledged(long matchIndex, long nowNanos) {
    while (!appends.isEmpty() && appends.getFirst().lastIndex <= matchIndex) {
      Sent sent = appends.removeFirst();
      bytes -= sent.bytes;
      if (isDistant()) {
        distantWindow.answered(sent.unansweredBytes, nowNanos - sent.atNanos, distanceNanos);
      }
    }
  }

  /** Whether an append that was sent before {@code round} is still unanswered. */
  public boolean hasOlderThan(long round) {
    return !appends.isEmpty() && appends.getFirst().round < round;
  }

  public void clear() {
    appends.clear();
    bytes = 0;
    distantWindow.reset();
  }
}
