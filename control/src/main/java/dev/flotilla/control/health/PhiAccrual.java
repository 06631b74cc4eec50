package dev.flotilla.control.health;

/**
 * Hayashibara's failure detector for one node. Phi is the negative decimal logarithm of the chance
 * that a live node stays silent for so long, if its intervals are normally distributed.
 */
final class PhiAccrual {
  static final double SUSPECT_PHI = 8;
  private static final int SAMPLES = 100;

  private final long[] intervals = new long[SAMPLES];
  private long recorded;
  private long lastNanos;

  /** Until there are samples, the node is taken to have answered now and to be punctual. */
  PhiAccrual(long nowNanos, HealthSettings settings) {
    lastNanos = nowNanos;
    intervals[0] = settings.intervalNanos();
    recorded = 1;
  }

  void heard(long nowNanos, HealthSettings settings) {
    // An outage is no sample: it would hide the next one.
    if (!isSuspect(nowNanos, settings)) {
      intervals[(int) (recorded++ % SAMPLES)] = nowNanos - lastNanos;
    }
    lastNanos = nowNanos;
  }

  boolean isSuspect(long nowNanos, HealthSettings settings) {
    return phi(nowNanos, settings) >= SUSPECT_PHI;
  }

  double phi(long nowNanos, HealthSettings settings) {
    int count = (int) Math.min(recorded, SAMPLES);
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
    // Page's logistic approximation of the normal distribution.
    return StrictMath.log10(1 + StrictMath.exp(z * (1.5976 + 0.070566 * z * z)));
  }
}
