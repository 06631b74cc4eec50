package dev.flotilla.bench.testbed;

import java.util.Arrays;

/**
 * Lets the threads of several builds do the same steps in turns. One works at a time, none begins a
 * step before all have finished the one before, and each step has another build as its first.
 */
final class Baton {
  private static final long FINISHED = Long.MAX_VALUE;

  /** Of each build's current step in the common order. The build with the lowest one works. */
  private final long[] places;

  Baton(int builds) {
    places = new long[builds];
    Arrays.setAll(places, build -> build);
  }

  /** Waits until the build may do its current step. */
  synchronized void await(int build) throws InterruptedException {
    while (Arrays.stream(places).anyMatch(place -> place < places[build])) {
      wait();
    }
  }

  /** Ends the build's step, and waits until it may do the next. */
  synchronized void pass(int build) throws InterruptedException {
    long step = places[build] / places.length + 1;
    places[build] = step * places.length + (step + build) % places.length;
    notifyAll();
    await(build);
  }

  /** The others go on without this build. */
  synchronized void finish(int build) {
    places[build] = FINISHED;
    notifyAll();
  }
}
