package dev.flotilla.proto.task;

import java.util.function.LongSupplier;

/**
 * Throttles a node's snapshots and backups with one shared {@link BackgroundBudget}, which allows
 * them a smaller share of the time as client load grows. Thread-safe.
 */
public final class NodeBudget {
  /**
   * The assumed throughput that converts sent bytes to time. Most of their cost cannot be measured,
   * because it arises asynchronously and at the receiver.
   */
  private static final double SENT_BYTES_PER_SECOND = 128 << 20;

  private final BackgroundBudget budget;
  private final RequestRate rate;
  private final LongSupplier requests;

  /**
   * Creates a budget.
   *
   * @param requests supplies the total number of requests that the node's replicas have served
   */
  public NodeBudget(LongSupplier nanoTime, LongSupplier requests) {
    this.budget = new BackgroundBudget(nanoTime);
    this.rate = new RequestRate(nanoTime);
    this.requests = requests;
    rate.observe(requests.getAsLong());
  }

  /** Sets the minimum share of the time. A value of 100 disables throttling. */
  public void setFloorPercent(int percent) {
    budget.setFloorPercent(percent);
  }

  /** Returns the share of the time that background work may currently use. */
  public double share() {
    return budget.share(requestsPerSecond());
  }

  /** Charges one unit of background work, and returns how many nanoseconds the next should wait. */
  public long spend(long workNanos, long sentBytes) {
    double perSecond = requestsPerSecond();
    budget.spend(workNanos + Math.round(sentBytes * 1e9 / SENT_BYTES_PER_SECOND), perSecond);
    return budget.share(perSecond) < 1 ? budget.pauseNanos() : 0;
  }

  private synchronized double requestsPerSecond() {
    rate.observe(requests.getAsLong());
    return rate.perSecond().orElse(0);
  }
}
