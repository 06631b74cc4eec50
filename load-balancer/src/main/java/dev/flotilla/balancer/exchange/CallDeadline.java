package dev.flotilla.balancer.exchange;

import dev.flotilla.client.routing.CallOptions;

/**
 * The deadline of a client's call, which may need several consecutive steps such as a wait for
 * memory and a read. All steps share one timeout.
 */
record CallDeadline(CallOptions options, long startNanos) {
  static CallDeadline startNow(CallOptions options) {
    return new CallDeadline(options, System.nanoTime());
  }

  /**
   * Returns the options for the next step, with the remaining time as the timeout. The identity, by
   * which retries of a write are deduplicated, stays the same.
   */
  CallOptions remainingOptions() {
    long remainingNanos = options.timeoutNanos() - (System.nanoTime() - startNanos);
    return new CallOptions(Math.max(1, remainingNanos), options.identity(), options.retryPolicy());
  }
}
