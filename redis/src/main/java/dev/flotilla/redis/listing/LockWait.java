package dev.flotilla.redis.listing;

import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.concurrent.TimeUnit;

/**
 * The retry policy of a listing or a flush. A large transaction holds its locks for longer than one
 * request may take, so a request that has met a lock is sent anew. Thread-safe.
 */
final class LockWait implements Persistence {
  /** How long a command may be blocked without any progress. */
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(45);

  /**
   * A blocked delete ends between two attempts, well before its timeout. At the timeout an attempt
   * could be in flight, and its unknown outcome would fail the flush.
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

  /** Returns whether a step that has failed should be repeated. */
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
    // The last request runs until its timeout, so that its error names the lock.
    if (part == TimePart.LOCK && toNanos - fromNanos >= MAX_REQUEST_NANOS && hasTime()) {
      endsRequests = true;
    }
  }

  @Override
  public boolean mayRepeat(boolean inDoubt) {
    return inDoubt || !endsRequests;
  }
}
