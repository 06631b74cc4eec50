package dev.flotilla.simulation.world;

import java.util.EnumMap;
import java.util.Map;

/**
 * Counts how often simulation runs hit each {@link CoverageMark}, a situation that the simulation
 * is expected to cover.
 */
public final class CoverageMarks {
  private final EnumMap<CoverageMark, Long> hits = new EnumMap<>(CoverageMark.class);

  public void hit(CoverageMark mark) {
    hits.merge(mark, 1L, Long::sum);
  }

  public void hitIf(boolean condition, CoverageMark mark) {
    if (condition) {
      hit(mark);
    }
  }

  /** Counts a frequent condition at most once per run. */
  void hitOnce(CoverageMark mark) {
    hits.putIfAbsent(mark, 1L);
  }

  public void addAll(CoverageMarks others) {
    others.hits.forEach((mark, count) -> hits.merge(mark, count, Long::sum));
  }

  public long count(CoverageMark mark) {
    return hits.getOrDefault(mark, 0L);
  }

  /**
   * Returns the hit count of each mark in declaration order, omitting marks that were never hit.
   */
  public Map<CoverageMark, Long> hits() {
    return new EnumMap<>(hits);
  }
}
