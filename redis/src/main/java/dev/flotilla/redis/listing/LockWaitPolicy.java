package dev.flotilla.redis.listing;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.concurrent.TimeUnit;

/**
 * The retry policy for listing or flushing a database. A large transaction can hold its locks
 * beyond a request's timeout, so a blocked request is ended and sent again. Thread-safe.
 */
final class LockWaitPolicy implements RetryPolicy {
  /** The maximum time that a command may be blocked without any progress. */
  static final long MAX_BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(45);

  /**
   * The lock wait after which a request is ended between two attempts, well before its timeout. At
   * the timeout a delete could be in flight, and its unknown outcome would fail the flush.
   */
  private static final long MAX_REQUEST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RouterEnvironment.Ticker ticker;
  private volatile long progressNanos;
  private volatile boolean abortRequests;

  LockWaitPolicy(RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    this.progressNanos = ticker.nanoTime();
  }

  void recordProgress() {
    abortRequests = false;
    progressNanos = ticker.nanoTime();
  }

  /** Returns whether a failed request should be sent again. */
  boolean shouldRetryAfter(KvAnswer.Failed failure) {
    boolean wasBlocked = abortRequests;
    abortRequests = false;
    return !failure.outcome().isUnknown()
        && (wasBlocked || (failure.code() == KvAnswer.FailureCode.KEY_LOCKED && hasTimeLeft()));
  }

  private boolean hasTimeLeft() {
    return ticker.nanoTime() - progressNanos < MAX_BLOCKED_NANOS;
  }

  @Override
  public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
    // Once the command's time is up, the request runs on, so that its timeout reports the lock.
    if (phase == LatencyPhase.LOCK && toNanos - fromNanos >= MAX_REQUEST_NANOS && hasTimeLeft()) {
      abortRequests = true;
    }
  }

  @Override
  public boolean mayRetry(boolean inDoubt) {
    return inDoubt || !abortRequests;
  }
}
