package dev.flotilla.control.health;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/** Tracks how much each of several cumulative counters has increased over a sliding time window. */
final class RecentCounts {
  /** The number of samples per window. */
  static final int SAMPLES_PER_WINDOW = 20;

  private record Sample(long nanos, long[] totals) {}

  private final long windowNanos;
  private final Deque<Sample> samples = new ArrayDeque<>();

  RecentCounts(long windowNanos, long nowNanos, long[] totals) {
    this.windowNanos = windowNanos;
    samples.add(new Sample(nowNanos, totals.clone()));
  }

  boolean isSampleDue(long nowNanos) {
    return nowNanos - samples.getLast().nanos() >= windowNanos / SAMPLES_PER_WINDOW;
  }

  void add(long nowNanos, long[] totals) {
    samples.add(new Sample(nowNanos, totals.clone()));
    while (samples.size() > 2 && nowNanos - samples.getFirst().nanos() > windowNanos) {
      samples.removeFirst();
    }
  }

  /** Returns each counter's increase from the oldest sample to the newest. */
  long[] deltas() {
    long[] first = samples.getFirst().totals();
    long[] last = samples.getLast().totals();
    long[] deltas = new long[last.length];
    Arrays.setAll(deltas, i -> last[i] - first[i]);
    return deltas;
  }

  /** Returns the samples' span, but at least half a window, so that startup inflates no rates. */
  long nanos() {
    return Math.max(windowNanos / 2, samples.getLast().nanos() - samples.getFirst().nanos());
  }
}
