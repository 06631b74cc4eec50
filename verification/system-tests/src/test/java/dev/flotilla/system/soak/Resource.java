package dev.flotilla.system.soak;

/**
 * What a process must not use more and more of. Its mean may grow from one quarter of the run to
 * the next by 5 %, plus an allowance for a figure that rises and falls in cycles.
 */
enum Resource {
  /** The allowance covers memtables, which fill and are flushed. */
  RESIDENT_MEMORY("resident MiB", 16),

  /** The allowance is half of one group's log cache. */
  LIVE_HEAP("live heap MiB", 4),

  /** The allowance covers the visitors' connections, and files between two compactions. */
  DESCRIPTORS("descriptors", 5),

  /** The allowance is one segment of the log. */
  DISK("disk MiB", 16);

  private static final double MAX_GROWTH = 1.05;

  private final String heading;
  private final int allowance;

  Resource(String heading, int allowance) {
    this.heading = heading;
    this.allowance = allowance;
  }

  String heading() {
    return heading;
  }

  double limitAfter(double earlierMean) {
    return earlierMean * MAX_GROWTH + allowance;
  }
}
