package dev.flotilla.bench.beyond;

import java.util.Collections;
import java.util.List;

/**
 * Disk usage samples taken at equal intervals, for detecting unbounded growth in the benchmark with
 * data larger than ("beyond") memory. Compactions make the usage oscillate, so only peaks are
 * compared.
 */
record DiskTrend(List<Long> bytes) {
  private static final double TOLERANCE = 1.02;

  /**
   * Returns whether the peak in the last quarter of the samples is at most 2% above the earlier
   * peak.
   */
  boolean levelsOff() {
    int split = bytes.size() * 3 / 4;
    return split > 0
        && Collections.max(bytes.subList(split, bytes.size()))
            <= TOLERANCE * Collections.max(bytes.subList(0, split));
  }
}
