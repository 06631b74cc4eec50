package dev.flotilla.control.health;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/** By how much some counters have grown within the last window. */
final class RecentCounts {
  /** The window moves in this many steps. */
  static final int STEPS = 20;

  private record Sample(long nanos, long[] totals) {}

  private final long windowNanos;
  private final Deque<Sample> samples = new ArrayDeque<>();

  RecentCounts(long windowNanos, long nowNanos, long[] totals) {
    this.windowNanos = windowNanos;
    samples.add(new Sample(nowNanos, totals.clone()));
  }

  boolean isDue(long nowNanos) {
    return nowNanos - samples.getLast().nanos() >= windowNanos / STEPS;
  }

  void add(long nowNanos, long[] totals) {
    samples.add(new Sample(nowNanos, totals.clone()));
    while (samples.size() > 2 && nowNanos - samples.getFirst().nanos() > windowNanos) {
      samples.removeFirst();
    }
  }

  /** From the oldest sample to the newest. */
  long[] growth() {
    long[] first = samples.getFirst().totals();
    long[] last = samples.getLast().totals();
    long[] growth = new long[last.length];
    Arrays.setAll(growth, i -> last[i] - first[i]);
    return growth;
  }

  /** The time that the growth took, but at least half a window: a start is not typical. */
  long nanos() {
    return Math.max(windowNanos / 2, samples.getLast().nanos() - samples.getFirst().nanos());
  }
}
