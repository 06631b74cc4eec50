package dev.flotilla.bench.load;

import java.util.SplittableRandom;

/**
 * The schedule on which a load generator starts operations. In an open loop, start times do not
 * depend on responses.
 *
 * @param perSecond the operations per second of an open loop, or 0 for a closed loop
 * @param isPoisson whether arrivals follow a Poisson process instead of fixed intervals
 * @param backlog the maximum number of operations that wait for a free client; further ones are
 *     dropped and counted
 */
public record ArrivalSchedule(double perSecond, boolean isPoisson, int backlog) {
  /** A closed loop, in which each client sends its next request as soon as it has a response. */
  public static final ArrivalSchedule CLOSED_LOOP =
      new ArrivalSchedule(0, /* isPoisson= */ false, 0);

  public boolean isOpenLoop() {
    return perSecond > 0;
  }

  /** Returns the schedule of one loop when the load is divided evenly among several. */
  ArrivalSchedule dividedAmong(int loops) {
    return new ArrivalSchedule(perSecond / loops, isPoisson, Math.ceilDiv(backlog, loops));
  }

  /** Returns the next inter-arrival time. */
  double nextIntervalNanos(SplittableRandom random) {
    // Subtracting from 1 gives a value in (0, 1], which avoids log(0).
    return 1e9 / perSecond * (isPoisson ? -Math.log(1 - random.nextDouble()) : 1);
  }
}
