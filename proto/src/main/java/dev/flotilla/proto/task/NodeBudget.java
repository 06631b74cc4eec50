package dev.flotilla.proto.task;

import java.util.function.LongSupplier;

/** The {@link BackgroundBudget} that a node's snapshots and backups share. Thread-safe. */
public final class NodeBudget {
  /** Most of what sent bytes cost arises after the step, and at the receiver, so it is assumed. */
  private static final double SENT_BYTES_PER_SECOND = 128 << 20;

  private final BackgroundBudget budget;
  private final RequestRate rate;
  private final LongSupplier requests;

  /**
   * @param requests counts what the node's replicas have served
   */
  public NodeBudget(LongSupplier nanoTime, LongSupplier requests) {
    this.budget = new BackgroundBudget(nanoTime);
    this.rate = new RequestRate(nanoTime);
    this.requests = requests;
    rate.observe(requests.getAsLong());
  }

  public void setFloorPercent(int percent) {
    budget.setFloorPercent(percent);
  }

  /** The share of the time that background work may take now. */
  public double share() {
    return budget.share(requestsPerSecond());
  }

  /** Charges a step, and returns how many nanoseconds its next one should wait. */
  public long spend(long workNanos, long sentBytes) {
    double perSecond = requestsPerSecond();
    budget.spend(workNanos + Math.round(sentBytes * 1e9 / SENT_BYTES_PER_SECOND), perSecond);
    return budget.share(perSecond) < 1 ? budget.restNanos() : 0;
  }

  private synchronized double requestsPerSecond() {
    rate.observe(requests.getAsLong());
    return rate.perSecond().orElse(0);
  }
}
