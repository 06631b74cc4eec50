package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.runtime.Patience;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** For how long a batch makes new attempts, and how long it pauses between them. */
final class BatchDeadline {
  /** A piece of a batch whose time is over tries for this much longer. */
  private static final long PIECE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long other commands may keep a batch from its keys. Few libraries repeat a command after
   * TRYAGAIN, so it outlasts the locks of a balancer that has died.
   */
  private static final long CONTENTION_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long MIN_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * Libraries time out after a second or more. A client that closes its side sooner, as nc does,
   * should not lose its commands to a redirect or a passing lock.
   */
  private static final long LONG_REFUSAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
  private static final long OUTCOME_NANOS = TimeUnit.MINUTES.toNanos(1);

  // The router uses these on other threads.
  private volatile long startNanos;
  private volatile boolean refused;

  /** When other commands last kept it from its keys; its start if they never did. */
  private volatile long contendedNanos;

  private final KvService router;
  private boolean excused;
  private long deadlineNanos;
  private int pauses;

  BatchDeadline(KvService router, long nowNanos) {
    this(router, nowNanos, nowNanos + Patience.nanos(router));
  }

  private BatchDeadline(KvService router, long startNanos, long deadlineNanos) {
    this.router = router;
    this.startNanos = startNanos;
    this.contendedNanos = startNanos;
    this.deadlineNanos = deadlineNanos;
  }

  BatchDeadline forPiece(long nowNanos) {
    BatchDeadline piece = new BatchDeadline(router, startNanos, nowNanos + pieceNanos());
    piece.refused = refused;
    piece.contendedNanos = contendedNanos;
    return piece;
  }

  private long pieceNanos() {
    return PIECE_NANOS + Patience.forDistance(router);
  }

  void noteRefusal() {
    refused = true;
  }

  void noteContention(long nowNanos) {
    contendedNanos = nowNanos;
  }

  boolean isRefusedForLong(long nowNanos) {
    return refused && ageNanos(nowNanos) >= LONG_REFUSAL_NANOS;
  }

  /** Not for long, because it may turn out to write nothing that the other batch reads. */
  boolean mayAwaitTurn(long nowNanos) {
    return ageNanos(nowNanos) < TURN_NANOS;
  }

  /** Whether it may still wait to learn the outcome of its commit. */
  boolean mayAwaitOutcome(long nowNanos) {
    return ageNanos(nowNanos) < OUTCOME_NANOS;
  }

  /** The time of its first lengthy run was no wait, so that does not count. */
  void excuse(long nanos) {
    if (!excused) {
      excused = true;
      startNanos += nanos;
      deadlineNanos += nanos;
    }
  }

  long ageNanos(long nowNanos) {
    return nowNanos - startNanos;
  }

  boolean isOver(long nowNanos) {
    return nowNanos - deadlineNanos >= 0;
  }

  /**
   * Gives it more time if other commands have used its time up, so that a failover or a move which
   * follows gets the usual patience. No other connection may suffer from it.
   */
  boolean extend(long nowNanos) {
    long laterNanos = contendedNanos + Patience.nanos(router);
    if (laterNanos - nowNanos <= 0 || ageNanos(nowNanos) >= CONTENTION_NANOS) {
      return false;
    }
    deadlineNanos = laterNanos;
    return true;
  }

  long readTimeoutNanos(long nowNanos) {
    return Math.max(pieceNanos(), deadlineNanos - nowNanos);
  }

  long nextPauseNanos(Setback setback, RandomGenerator random) {
    if (setback.maxPauseNanos == 0) {
      return 0;
    }
    long limit = Math.min(setback.maxPauseNanos, MIN_PAUSE_NANOS << Math.min(++pauses, 16));
    return random.nextLong(limit / 2, limit);
  }
}
