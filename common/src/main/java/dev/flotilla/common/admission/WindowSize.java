package dev.flotilla.common.admission;

/**
 * The control law of every {@link Window}. A request's <i>load</i> is its latency divided by the
 * latency that it should have at most. After each interval, the size is divided by the mean load.
 */
final class WindowSize {
  static final int MAX_UNITS = 16_384;

  private WindowSize() {}

  /**
   * Returns the size for the next interval. A window never stays far larger than what it has used,
   * or the next burst would meet no limit.
   */
  static double next(Demand.Kind kind, double size, int usedUnits, double load) {
    double wanted = size * Math.clamp(1 / load, 0.5, 1.5);
    double useful = Math.max(2.0 * usedUnits, kind.idleUnits);
    return Math.clamp(Math.min(wanted, useful), kind.leastUnits, MAX_UNITS);
  }

  /** The mean load of some requests. */
  static final class Load {
    /** The cap keeps a few stuck requests from deciding the mean. */
    static final int MAX_LOAD = 8;

    private double sum;
    private int count;

    void add(long latencyNanos, long targetNanos) {
      sum += Math.min(MAX_LOAD, (double) latencyNanos / targetNanos);
      count++;
    }

    boolean isEmpty() {
      return count == 0;
    }

    /** Returns the mean, which is 0 without requests. */
    double mean() {
      return sum / Math.max(1, count);
    }

    void clear() {
      sum = 0;
      count = 0;
    }
  }
}
