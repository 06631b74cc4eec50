package dev.flotilla.transfer.live;

/**
 * A circuit breaker for the fast path of a live Redis migration, which accesses Flotilla with its
 * native protocol. After repeated failures, some batches of keys use the Redis protocol instead.
 */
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
