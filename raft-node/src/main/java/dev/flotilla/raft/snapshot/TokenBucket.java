package dev.flotilla.raft.snapshot;

/**
 * A token bucket that limits bytes per second. A caller may overdraw a positive balance, and the
 * next one waits until it is positive again, so a chunk larger than the burst still passes.
 */
final class TokenBucket {
  private static final double NANOS_PER_SECOND = 1e9;

  private final double bytesPerNano;
  private final double burstBytes;
  private double tokens;
  private long lastNanos;

  /** Creates a full bucket. A rate of 0 means no limit. */
  TokenBucket(long bytesPerSecond, long burstBytes, long nowNanos) {
    this.bytesPerNano = bytesPerSecond / NANOS_PER_SECOND;
    this.burstBytes = burstBytes;
    this.tokens = burstBytes;
    this.lastNanos = nowNanos;
  }

  /** Returns the nanoseconds until {@link #take} may be called, or 0 if it may be called now. */
  long waitNanos(long nowNanos) {
    if (bytesPerNano == 0) {
      return 0;
    }
    tokens = Math.min(burstBytes, tokens + (nowNanos - lastNanos) * bytesPerNano);
    lastNanos = nowNanos;
    return tokens > 0 ? 0 : (long) Math.ceil((1 - tokens) / bytesPerNano);
  }

  /** Consumes tokens. Call only after {@link #waitNanos} returned 0. */
  void take(int bytes) {
    if (bytesPerNano != 0) {
      tokens -= bytes;
    }
  }
}
