package dev.flotilla.simulation.world;

/** The faults of a host that only health and the planner notice. */
public final class HostTroubles {
  private long driverStalledUntilNanos;
  private long reportDelayNanos;
  private int usedDiskPercent;

  HostTroubles() {}

  /** The driver's thread does nothing until then, while the rest of the node works. */
  public void stallDriver(long untilNanos) {
    driverStalledUntilNanos = Math.max(driverStalledUntilNanos, untilNanos);
  }

  public long driverStalledUntilNanos() {
    return driverStalledUntilNanos;
  }

  /** Holds back the node's answers to calls for its status. */
  public void setReportDelayNanos(long nanos) {
    reportDelayNanos = nanos;
  }

  public long reportDelayNanos() {
    return reportDelayNanos;
  }

  /** The share of the disk that other programs use. */
  public int usedDiskPercent() {
    return usedDiskPercent;
  }

  void setUsedDiskPercent(int percent) {
    usedDiskPercent = percent;
  }

  /** A stalled driver waits to the end, so that its tasks stay in order. */
  void heal() {
    reportDelayNanos = 0;
    usedDiskPercent = 0;
  }
}
