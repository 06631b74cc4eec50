package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Tracks the retry deadline and the backoff of a batch of Redis commands, and records what the
 * batch spends its time waiting for.
 */
final class BatchDeadline {
  /** The minimum timeout of a read, and of each sub-batch of a batch that is split. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The batch age up to which lock contention extends the deadline. Few client libraries retry
   * after TRYAGAIN, so a batch must outlast the locks left by a crashed balancer.
   */
  private static final long CONTENTION_NANOS = TimeUnit.SECONDS.toNanos(15);

  /**
   * The age at which a batch with a failed attempt counts as persistently failing, which cancels
   * the commands of disconnected clients. Client libraries time out after a second or more. A
   * client that half-closes its connection sooner, as netcat does, should not lose its commands
   * because of a redirect or a brief lock.
   */
  private static final long KEEPS_FAILING_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long MIN_BACKOFF_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  final PartTimer timer;
  private final KvService router;
  private long deadlineNanos;
  private boolean excludedRun;
  private int backoffs;

  // The router's threads also access the following three fields.
  private volatile long startNanos;
  private volatile long contendedNanos;
  private volatile boolean hasFailed;

  BatchDeadline(KvService router, long nowNanos) {
    this(router, nowNanos, new PartTimer(TimePart.QUEUED, nowNanos));
  }

  private BatchDeadline(KvService router, long startNanos, PartTimer timer) {
    this.router = router;
    this.timer = timer;
    this.startNanos = startNanos;
    this.contendedNanos = startNanos;
    this.deadlineNanos = startNanos + ClusterTimeouts.nanos(router);
  }

  BatchDeadline copy() {
    BatchDeadline copy = new BatchDeadline(router, startNanos, timer.copy());
    copy.deadlineNanos = deadlineNanos;
    copy.contendedNanos = contendedNanos;
    copy.hasFailed = hasFailed;
    return copy;
  }

  BatchDeadline forPiece(long nowNanos) {
    BatchDeadline piece = copy();
    piece.deadlineNanos = nowNanos + remainingNanos(nowNanos);
    return piece;
  }

  /** Returns the time until the deadline, but at least enough time for one more request. */
  long remainingNanos(long nowNanos) {
    return Math.max(GRACE_NANOS + ClusterTimeouts.forDistance(router), deadlineNanos - nowNanos);
  }

  void noteFailure() {
    hasFailed = true;
  }

  void noteWait(TimePart part, int group, long fromNanos, long toNanos) {
    timer.waited(part, group, fromNanos, toNanos);
    if (part == TimePart.LOCK) {
      contendedNanos = toNanos;
    }
  }

  boolean keepsFailing(long nowNanos) {
    return hasFailed && ageNanos(nowNanos) >= KEEPS_FAILING_NANOS;
  }

  /**
   * Extends the deadline by the duration of a long computation, which was useful work rather than
   * waiting. Only the first call has an effect.
   */
  void excludeRun(long nanos) {
    if (!excludedRun) {
      excludedRun = true;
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
   * Extends the deadline if lock contention has used up the time, so that a subsequent failover or
   * slot migration still gets the usual timeout. Returns whether the deadline was extended.
   */
  boolean extend(long nowNanos) {
    long laterNanos = contendedNanos + ClusterTimeouts.nanos(router);
    if (laterNanos - nowNanos <= 0 || ageNanos(nowNanos) >= CONTENTION_NANOS) {
      return false;
    }
    deadlineNanos = laterNanos;
    return true;
  }

  /** Returns the next delay of an exponential backoff with jitter. */
  long nextBackoffNanos(RetryCause cause, RandomGenerator random) {
    if (cause.maxBackoffNanos == 0) {
      return 0;
    }
    long limit = Math.min(cause.maxBackoffNanos, MIN_BACKOFF_NANOS << Math.min(++backoffs, 16));
    return random.nextLong(limit / 2, limit);
  }
}
