package dev.flotilla.bench.load;

import java.util.SplittableRandom;

/**
 * The schedule of operations. In an open loop, start times do not depend on the answers.
 *
 * @param perSecond how many are due in a second; 0 = a closed loop
 * @param isPoisson Poisson arrivals instead of fixed intervals
 * @param backlog maximum number of operations waiting for a free client; further ones are dropped
 *     and counted
 */
public record Pace(double perSecond, boolean isPoisson, int backlog) {
  /** Each client sends the next request as soon as it has its answer. */
  public static final Pace CLOSED = new Pace(0, false, 0);

  public boolean isOpen() {
    return perSecond > 0;
  }

  /** The pace of one loop when the load is divided among several. */
  Pace share(int loops) {
    return new Pace(perSecond / loops, isPoisson, Math.ceilDiv(backlog, loops));
  }

  /** The time from one operation to the next. */
  double gapNanos(SplittableRandom random) {
    // 1 - u is in (0, 1], which avoids log(0).
    return 1e9 / perSecond * (isPoisson ? -Math.log(1 - random.nextDouble()) : 1);
  }
}
