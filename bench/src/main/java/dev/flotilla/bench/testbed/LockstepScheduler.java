package dev.flotilla.bench.testbed;

import java.util.Arrays;

/**
 * Runs the benchmark threads of several builds (the versions of Flotilla that are compared) in
 * lockstep. Only one thread runs at a time, no thread begins a step before all have finished the
 * previous step, and the build that goes first rotates from step to step.
 */
final class LockstepScheduler {
  private static final long FINISHED = Long.MAX_VALUE;

  /**
   * The position of each build's current step in the global order. The build with the lowest
   * position runs.
   */
  private final long[] positions;

  LockstepScheduler(int builds) {
    positions = new long[builds];
    Arrays.setAll(positions, build -> build);
  }

  /** Waits until the build may run its current step. */
  synchronized void await(int build) throws InterruptedException {
    while (Arrays.stream(positions).anyMatch(position -> position < positions[build])) {
      wait();
    }
  }

  /** Ends the build's current step, and waits until the build may run its next step. */
  synchronized void advance(int build) throws InterruptedException {
    long step = positions[build] / positions.length + 1;
    positions[build] = step * positions.length + (step + build) % positions.length;
    notifyAll();
    await(build);
  }

  /** Removes the build from the schedule, so that the other builds continue without it. */
  synchronized void finish(int build) {
    positions[build] = FINISHED;
    notifyAll();
  }
}
