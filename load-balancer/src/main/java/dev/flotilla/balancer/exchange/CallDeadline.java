package dev.flotilla.balancer.exchange;

import dev.flotilla.client.routing.CallOptions;

/** The end of a call that has several steps, which share its timeout. */
record CallDeadline(CallOptions options, long startNanos) {
  static CallDeadline startNow(CallOptions options) {
    return new CallDeadline(options, System.nanoTime());
  }

  /** The options of the next step. */
  CallOptions left() {
    long leftNanos = options.timeoutNanos() - (System.nanoTime() - startNanos);
    return new CallOptions(Math.max(1, leftNanos), options.identity(), options.persistence());
  }
}
