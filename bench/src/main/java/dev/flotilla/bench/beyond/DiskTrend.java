package dev.flotilla.bench.beyond;

import java.util.Collections;
import java.util.List;

/** Samples of a disk's use at equal intervals. Compactions make them rise and fall. */
record DiskTrend(List<Long> bytes) {
  private static final double TOLERANCE = 1.02;

  /** Returns whether the peak of the last quarter is at most 2 % above the earlier peak. */
  boolean levelsOff() {
    int split = bytes.size() * 3 / 4;
    return split > 0
        && Collections.max(bytes.subList(split, bytes.size()))
            <= TOLERANCE * Collections.max(bytes.subList(0, split));
  }
}
