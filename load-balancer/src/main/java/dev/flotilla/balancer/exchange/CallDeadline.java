package dev.flotilla.balancer.exchange;

import dev.flotilla.client.routing.CallOptions;

/** The one deadline that all steps of a call share, such as a wait for memory and a read. */
record CallDeadline(CallOptions options, long startNanos) {
  static CallDeadline startNow(CallOptions options) {
    return new CallDeadline(options, System.nanoTime());
  }

  /** Returns the options for the next step, with the remaining time and the same identity. */
  CallOptions remainingOptions() {
    long remainingNanos = options.timeoutNanos() - (System.nanoTime() - startNanos);
    return new CallOptions(Math.max(1, remainingNanos), options.identity(), options.retryPolicy());
  }
}
