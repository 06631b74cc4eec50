package dev.flotilla.redis.listing;

import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.concurrent.TimeUnit;

/**
 * The retry policy for listing or flushing the keys of a Redis database. A large transaction can
 * hold its locks for longer than the timeout of one request, so a request that is blocked by a lock
 * is ended and sent again. This class is thread-safe.
 */
final class LockWait implements Persistence {
  /** The maximum time that a command may be blocked without any progress. */
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(45);

  /**
   * The lock wait after which a request is ended between two attempts, well before its timeout. At
   * the timeout a delete could be in flight, and its unknown outcome would fail the flush.
   */
  private static final long MAX_REQUEST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RouterEnvironment.Ticker ticker;
  private volatile long progressNanos;
  private volatile boolean endsRequests;

  LockWait(RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    this.progressNanos = ticker.nanoTime();
  }

  void noteProgress() {
    endsRequests = false;
    progressNanos = ticker.nanoTime();
  }

  /** Returns whether a failed request should be sent again. */
  boolean repeatsAfter(KvAnswer.Failed failure) {
    boolean wasBlocked = endsRequests;
    endsRequests = false;
    return !failure.outcome().isUnknown()
        && (wasBlocked || (failure.code() == KvAnswer.FailureCode.KEY_LOCKED && hasTime()));
  }

  private boolean hasTime() {
    return ticker.nanoTime() - progressNanos < MAX_NANOS;
  }

  @Override
  public void waited(TimePart part, int group, long fromNanos, long toNanos) {
    // The last request runs until its timeout, so that its error reports the lock.
    if (part == TimePart.LOCK && toNanos - fromNanos >= MAX_REQUEST_NANOS && hasTime()) {
      endsRequests = true;
    }
  }

  @Override
  public boolean mayRepeat(boolean inDoubt) {
    return inDoubt || !endsRequests;
  }
}
