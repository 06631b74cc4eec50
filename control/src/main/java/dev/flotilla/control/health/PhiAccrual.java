package dev.flotilla.control.health;

/**
 * The phi accrual failure detector (Hayashibara et al.) for one node. Phi is the negative base-10
 * logarithm of the probability that a live node would go this long without responding, assuming
 * normally distributed intervals.
 */
final class PhiAccrual {
  static final double SUSPECT_PHI = 8;
  private static final int SAMPLES = 100;

  private final long[] intervals = new long[SAMPLES];
  private long sampleCount;
  private long lastNanos;

  /** Creates a detector that assumes a response just now, at exactly the configured interval. */
  PhiAccrual(long nowNanos, HealthSettings settings) {
    lastNanos = nowNanos;
    intervals[0] = settings.intervalNanos();
    sampleCount = 1;
  }

  void recordHeartbeat(long nowNanos, HealthSettings settings) {
    // An outage is not recorded as a sample. Its long interval would raise the mean and the
    // deviation, and so delay the detection of the next outage.
    if (!isSuspect(nowNanos, settings)) {
      intervals[(int) (sampleCount++ % SAMPLES)] = nowNanos - lastNanos;
    }
    lastNanos = nowNanos;
  }

  boolean isSuspect(long nowNanos, HealthSettings settings) {
    return phi(nowNanos, settings) >= SUSPECT_PHI;
  }

  double phi(long nowNanos, HealthSettings settings) {
    int count = (int) Math.min(sampleCount, SAMPLES);
    double sum = 0;
    double squares = 0;
    for (int i = 0; i < count; i++) {
      sum += (double) intervals[i];
      squares += (double) intervals[i] * intervals[i];
    }
    double mean = sum / count;
    double variance = Math.max(0, squares / count - mean * mean);
    double deviation = Math.max(Math.sqrt(variance), (double) settings.minDeviation().toNanos());
    double z = (nowNanos - lastNanos - settings.allowedPause().toNanos() - mean) / deviation;
    // The logistic approximation of the normal distribution function (E. Page, 1977).
    return StrictMath.log10(1 + StrictMath.exp(z * (1.5976 + 0.070566 * z * z)));
  }
}
