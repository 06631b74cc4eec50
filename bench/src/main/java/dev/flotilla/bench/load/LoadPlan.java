package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.Driver;

/**
 * The parameters of a load generator run.
 *
 * @param drivers opens each thread's connections to the database
 * @param connections the total number of simulated clients
 * @param threads the number of load threads; one can saturate a two-core database
 * @param source generates each thread's operations
 * @param arrivals the schedule on which operations start
 * @param seed the random seed for the arrival times of an open loop
 * @param warmupNanos the duration of the unmeasured warm-up
 */
public record LoadPlan(
    Driver.Factory drivers,
    int connections,
    int threads,
    OperationSource.Factory source,
    ArrivalSchedule arrivals,
    long seed,
    long warmupNanos,
    long measureNanos) {

  /**
   * Returns the number of connections of one thread. The first threads get the remainder of the
   * division.
   */
  int connectionsOf(int thread) {
    return (connections + threads - 1 - thread) / threads;
  }
}
