package dev.flotilla.simulation.world;

import java.util.EnumMap;
import java.util.Map;

/** Counts how often each {@link Mark} was hit. */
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

  /** The number of hits by mark, in the order of declaration, without marks that were never hit. */
  public Map<Mark, Long> hits() {
    return new EnumMap<>(hits);
  }
}
