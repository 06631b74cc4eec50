package dev.flotilla.raft.apply;

/**
 * Estimates the cost of a background step that was applied in one call with clients' commands.
 * Charging it the whole call would starve the background under a heavy load. Not thread-safe.
 */
final class StepCosts {
  /** The moving average of the time that a client's command takes. */
  private long commandNanos;

  void onCommandsAlone(long nanos, int commands) {
    if (commands > 0) {
      commandNanos += (nanos / commands - commandNanos) / 4;
    }
  }

  /** Returns the step's part of a call's duration, which is at least an equal part. */
  long ofStepAmong(long nanos, int commands) {
    return Math.max(nanos / (commands + 1), nanos - commands * commandNanos);
  }
}
