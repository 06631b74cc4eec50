package dev.flotilla.simulation.world;

/** The faults of a host that only health and the planner notice. */
public final class HostTroubles {
  private static final long ANSWERS_NANOS = 25_000_000L;

  private long nextStallNanos;
  private long driverStalledUntilNanos;
  private long reportDelayNanos;
  private int usedDiskPercent;

  HostTroubles() {}

  /** The driver's thread will do nothing for this long, while the rest of the node works. */
  public void stallDriver(long nanos) {
    nextStallNanos = nanos;
  }

  /**
   * The driver asks for reports. A stall begins between their arrival and their assessment, so that
   * the driver judges the nodes right after it.
   */
  public void driverAsks(Timeline timeline) {
    long nanos = nextStallNanos;
    nextStallNanos = 0;
    if (nanos > 0) {
      timeline.after(
          ANSWERS_NANOS,
          () ->
              driverStalledUntilNanos =
                  Math.max(driverStalledUntilNanos, timeline.nowNanos() + nanos));
    }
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
    nextStallNanos = 0;
    reportDelayNanos = 0;
    usedDiskPercent = 0;
  }
}
