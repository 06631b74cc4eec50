package dev.flotilla.simulation.world;

import java.util.EnumMap;
import java.util.Map;

/**
 * Counts how often simulation runs hit each {@link Mark}, a situation that the simulation is
 * expected to cover.
 */
public final class Marks {
  private final EnumMap<Mark, Long> hits = new EnumMap<>(Mark.class);

  public void hit(Mark mark) {
    hits.merge(mark, 1L, Long::sum);
  }

  public void hitIf(boolean condition, Mark mark) {
    if (condition) {
      hit(mark);
    }
  }

  /** Counts a frequent condition at most once per run. */
  void hitOnce(Mark mark) {
    hits.putIfAbsent(mark, 1L);
  }

  public void addAll(Marks others) {
    others.hits.forEach((mark, count) -> hits.merge(mark, count, Long::sum));
  }

  public long count(Mark mark) {
    return hits.getOrDefault(mark, 0L);
  }

  /**
   * Returns the hit count of each mark in declaration order, omitting marks that were never hit.
   */
  public Map<Mark, Long> hits() {
    return new EnumMap<>(hits);
  }
}
