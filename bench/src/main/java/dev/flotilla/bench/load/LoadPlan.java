package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.Driver;

/**
 * The parameters of a load run. Times in nanoseconds.
 *
 * @param connections simulated clients, over all threads
 * @param threads one can keep a two-core database busy
 * @param seed for the arrival times of an open loop
 * @param warmupNanos duration of the unmeasured warm-up
 */
public record LoadPlan(
    Driver.Factory drivers,
    int connections,
    int threads,
    OperationSource.Factory source,
    Pace pace,
    long seed,
    long warmupNanos,
    long measureNanos) {

  /** The connections of one thread. The first threads get the remainder. */
  int connectionsOf(int thread) {
    return (connections + threads - 1 - thread) / threads;
  }
}
