package dev.flotilla.simulation.world;

/**
 * The faults of a simulated host that affect only health monitoring and replica placement. Both run
 * in the driver, the control loop on the metadata group's leader.
 */
public final class HostHealthFaults {
  private static final long REPORT_ARRIVAL_NANOS = 25_000_000L;

  private long nextStallNanos;
  private long driverStalledUntilNanos;
  private long reportDelayNanos;
  private int usedDiskPercent;

  HostHealthFaults() {}

  /** Schedules a stall of the driver's thread, during which the rest of the node keeps running. */
  public void stallDriver(long nanos) {
    nextStallNanos = nanos;
  }

  /**
   * Called when the driver requests the nodes' status reports. A scheduled stall starts after the
   * reports arrive but before they are evaluated. When the stall ends, the driver thus has to
   * assess the nodes from reports that are as old as the stall was long.
   *
   * @param timeline the simulation's virtual clock and scheduler
   */
  public void onStatusRequest(Timeline timeline) {
    long nanos = nextStallNanos;
    nextStallNanos = 0;
    if (nanos > 0) {
      timeline.after(
          REPORT_ARRIVAL_NANOS,
          () ->
              driverStalledUntilNanos =
                  Math.max(driverStalledUntilNanos, timeline.nowNanos() + nanos));
    }
  }

  public long driverStalledUntilNanos() {
    return driverStalledUntilNanos;
  }

  /** Delays the node's responses to status requests. */
  public void setReportDelayNanos(long nanos) {
    reportDelayNanos = nanos;
  }

  public long reportDelayNanos() {
    return reportDelayNanos;
  }

  /** Returns the percentage of the disk that other programs use. */
  public int usedDiskPercent() {
    return usedDiskPercent;
  }

  void setUsedDiskPercent(int percent) {
    usedDiskPercent = percent;
  }

  /**
   * Ends the faults. A stall in progress is not shortened: the driver's delayed tasks are already
   * scheduled for the stall's end, and newer tasks would overtake them.
   */
  void heal() {
    nextStallNanos = 0;
    reportDelayNanos = 0;
    usedDiskPercent = 0;
  }
}
