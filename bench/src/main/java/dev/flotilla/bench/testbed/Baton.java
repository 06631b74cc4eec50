package dev.flotilla.bench.testbed;

import java.util.Arrays;

/**
 * Runs the benchmark threads of several builds in lockstep. Only one thread runs at a time, no
 * thread begins a step before all have finished the previous step, and the build that goes first
 * rotates from step to step.
 */
final class Baton {
  private static final long FINISHED = Long.MAX_VALUE;

  /**
   * The position of each build's current step in the global order. The build with the lowest
   * position runs.
   */
  private final long[] places;

  Baton(int builds) {
    places = new long[builds];
    Arrays.setAll(places, build -> build);
  }

  /** Waits until the build may run its current step. */
  synchronized void await(int build) throws InterruptedException {
    while (Arrays.stream(places).anyMatch(place -> place < places[build])) {
      wait();
    }
  }

  /** Ends the build's current step, and waits until the build may run its next step. */
  synchronized void pass(int build) throws InterruptedException {
    long step = places[build] / places.length + 1;
    places[build] = step * places.length + (step + build) % places.length;
    notifyAll();
    await(build);
  }

  /** Removes the build from the schedule, so that the other builds continue without it. */
  synchronized void finish(int build) {
    places[build] = FINISHED;
    notifyAll();
  }
}
