package dev.flotilla.transfer.live;

/** A circuit breaker that skips a fast path for some batches after it has failed repeatedly. */
final class FastPathBreaker {
  private static final int MAX_CONSECUTIVE_FAILURES = 3;
  private static final int SKIPPED_BATCHES = 100;

  private int failures;
  private int skipped;

  boolean allowsAttempt() {
    return failures < MAX_CONSECUTIVE_FAILURES || ++skipped > SKIPPED_BATCHES;
  }

  void record(boolean hasSucceeded) {
    failures = hasSucceeded ? 0 : failures + 1;
    skipped = 0;
  }
}
