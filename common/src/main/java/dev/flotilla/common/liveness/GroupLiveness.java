package dev.flotilla.common.liveness;

import java.util.function.LongSupplier;

/**
 * Decides whether one group answers. The group is <i>silent</i> while a request waits for it and it
 * answers nobody, and its {@link State} follows from the length of that silence and from its usual
 * latency. An idle group is live. The state is only a hint, on which no result may depend.
 *
 * <p>A leader with a stalled disk still answers reads, so only the answer to a write ends the
 * silence of writes. Thread-safe.
 */
public final class GroupLiveness {
  /** How long the group has been silent. */
  public enum State {
    LIVE,
    /** The silence is unusual, so work that needs other groups should stop waiting for this one. */
    LATE,
    /** The silence is too long to be explained by load. */
    DOWN
  }

  private static final long MIN_LATE_NANOS = 50_000_000L;
  private static final int LATE_FACTOR = 3;
  private static final long LATE_TO_DOWN_NANOS = 500_000_000L;

  /** A request is lost if it has waited in vain for this time, which outlasts an election. */
  private static final long LOST_NANOS = 2_000_000_000L;

  private static final int LOST_TO_OPEN_BREAKER = 8;
  private static final long PROBE_INTERVAL_NANOS = 100_000_000L;

  /** The reads or the writes. A race can only misplace the start of a silence by a moment. */
  private static final class Requests {
    volatile int unanswered;
    volatile long silentSinceNanos;

    /** A group that is down stays so until this time, although its requests have given up. */
    volatile long downUntilNanos;

    volatile long usualNanos;
    long sampledNanos;

    /** The requests that were lost since the last answer. */
    volatile int lost;

    volatile long lastProbeNanos;

    Requests(long nowNanos) {
      downUntilNanos = nowNanos;
      sampledNanos = nowNanos;
    }

    boolean isAwaited(long nowNanos) {
      return unanswered > 0 || nowNanos - downUntilNanos < 0;
    }

    long silentNanos(long nowNanos) {
      return isAwaited(nowNanos) ? Math.max(0, nowNanos - silentSinceNanos) : 0;
    }

    long lateNanos() {
      return lateAfterNanos(usualNanos);
    }

    long overdueNanos(long nowNanos) {
      return silentNanos(nowNanos) - lateNanos();
    }

    boolean isDown(long nowNanos) {
      return overdueNanos(nowNanos) >= LATE_TO_DOWN_NANOS;
    }

    boolean refuses(long nowNanos) {
      return lost >= LOST_TO_OPEN_BREAKER
          && isDown(nowNanos)
          && nowNanos - lastProbeNanos < PROBE_INTERVAL_NANOS;
    }

    void endSilence(long nowNanos) {
      lost = 0;
      silentSinceNanos = nowNanos;
      downUntilNanos = nowNanos - LOST_NANOS; // another thread may have read the clock earlier
    }

    /** One capped sample for each round trip keeps a pause from hiding the next one. */
    void sample(long sentNanos, long nowNanos) {
      if (sentNanos - sampledNanos >= 0) {
        sampledNanos = nowNanos;
        usualNanos += (Math.min(nowNanos - sentNanos, lateNanos()) - usualNanos) / 8;
      }
    }
  }

  /** One request's wait for the group, which must end in at least one of the two methods. */
  public final class Wait {
    private final Requests requests;
    private final long sentNanos;
    private boolean hasEnded;

    private Wait(Requests requests, long sentNanos) {
      this.requests = requests;
      this.sentNanos = sentNanos;
    }

    /** Records the leader's answer, which counts even after {@link #giveUp}. */
    public void recordAnswer() {
      long now = nanoTime.getAsLong();
      synchronized (GroupLiveness.this) {
        requests.endSilence(now);
        requests.sample(sentNanos, now);
        recordAnswerAt(now);
        end();
      }
    }

    /** Ends the wait without an answer, unless it has ended. */
    public void giveUp() {
      long now = nanoTime.getAsLong();
      synchronized (GroupLiveness.this) {
        if (!hasEnded && requests.isDown(now)) {
          requests.downUntilNanos = now + LOST_NANOS;
          if (now - sentNanos >= LOST_NANOS && requests.lost < LOST_TO_OPEN_BREAKER) {
            requests.lastProbeNanos = now;
            requests.lost = requests.lost + 1;
          }
        }
        end();
      }
    }

    private void end() {
      requests.unanswered -= hasEnded ? 0 : 1;
      hasEnded = true;
    }
  }

  final int id;
  private final LongSupplier nanoTime;
  private final Requests reads;
  private final Requests writes;
  private volatile long lastAnswerNanos;

  GroupLiveness(int id, LongSupplier nanoTime, long createdNanos) {
    this.id = id;
    this.nanoTime = nanoTime;
    this.reads = new Requests(createdNanos);
    this.writes = new Requests(createdNanos);
    this.lastAnswerNanos = createdNanos;
  }

  /** Returns the length at which a wait is late, if it usually takes so long. */
  public static long lateAfterNanos(long usualNanos) {
    return Math.max(MIN_LATE_NANOS, LATE_FACTOR * usualNanos);
  }

  /** Starts the wait of a request that a healthy group answers promptly, unlike a long poll. */
  public Wait await(boolean isWrite) {
    long now = nanoTime.getAsLong();
    Requests requests = isWrite ? writes : reads;
    synchronized (this) {
      if (!requests.isAwaited(now)) {
        requests.silentSinceNanos = now;
      }
      requests.unanswered++;
    }
    return new Wait(requests, now);
  }

  /** Records an answer of the leader to a request that had no {@link Wait}. */
  public void recordAnswerAt(long nowNanos) {
    reads.endSilence(nowNanos);
    lastAnswerNanos = nowNanos;
  }

  public State state() {
    return stateAt(nanoTime.getAsLong());
  }

  /** Returns the state for a caller that has just read the clock. */
  public State stateAt(long nowNanos) {
    long overdueNanos = Math.max(reads.overdueNanos(nowNanos), writes.overdueNanos(nowNanos));
    return overdueNanos < 0
        ? State.LIVE
        : overdueNanos < LATE_TO_DOWN_NANOS ? State.LATE : State.DOWN;
  }

  /** Returns whether the group is live for work that reads, and may write. */
  boolean isLiveAt(long nowNanos, boolean mayWrite) {
    return reads.overdueNanos(nowNanos) < 0 && (!mayWrite || writes.overdueNanos(nowNanos) < 0);
  }

  boolean hasJustAnswered(long nowNanos) {
    return nowNanos - lastAnswerNanos < MIN_LATE_NANOS;
  }

  /** Returns the length of the current silence, or 0. */
  public long silentNanos() {
    long now = nanoTime.getAsLong();
    return Math.max(reads.silentNanos(now), writes.silentNanos(now));
  }

  /** Returns how much of the time since a moment was silent, for work that needed the group. */
  public long silentNanosSince(long sinceNanos) {
    long now = nanoTime.getAsLong();
    return Math.min(now - sinceNanos, Math.max(now - lastAnswerNanos, writes.silentNanos(now)));
  }

  /** Returns the moving average of the latency of reads or of writes. */
  public long usualNanos(boolean ofWrites) {
    return (ofWrites ? writes : reads).usualNanos;
  }

  // ---- the circuit breaker ----

  /** Returns whether several reads, or several writes, were lost since their last answer. */
  public boolean isBreakerOpen() {
    return Math.max(reads.lost, writes.lost) >= LOST_TO_OPEN_BREAKER;
  }

  /** Returns whether {@link #tryPassBreaker} would now refuse work that reads, and may write. */
  public boolean isRefusing(boolean mayWrite) {
    long now = nanoTime.getAsLong();
    return reads.refuses(now) || (mayWrite && writes.refuses(now));
  }

  /**
   * Returns whether a request may be sent. While the group is down, an open breaker passes only
   * probes. They do not wait for each other, because one may hang at a node that is gone.
   */
  public boolean tryPassBreaker(boolean isWrite) {
    Requests requests = isWrite ? writes : reads;
    if (requests.lost < LOST_TO_OPEN_BREAKER) {
      return true;
    }
    long now = nanoTime.getAsLong();
    synchronized (this) {
      boolean passes = !requests.refuses(now);
      requests.lastProbeNanos = passes ? now : requests.lastProbeNanos;
      return passes;
    }
  }
}
