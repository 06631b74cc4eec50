package dev.flotilla.balancer.view;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;

/**
 * The dashboard's history of request rates, latencies and unavailable groups over the last 30
 * minutes, sampled in steps of {@value #STEP_MILLIS} ms. Not thread-safe.
 */
final class StatusHistory {
  static final long STEP_MILLIS = 5_000;
  static final int MAX_SAMPLES = 360;

  /** Allows for jitter in the polling interval. */
  private static final long TOLERANCE_MILLIS = 500;

  /** If the cluster needs longer than this to start serving, the history shows an outage. */
  static final long STARTUP_GRACE_MILLIS = 60_000;

  private final Supplier<Traffic> traffic;
  private final Deque<StatusSample> samples = new ArrayDeque<>();
  private boolean hasServed;

  /** {@code traffic} returns the traffic since its previous call. */
  StatusHistory(Supplier<Traffic> traffic) {
    this.traffic = traffic;
  }

  /** Adds a sample if a step has passed since the last one, or the clock was set back. */
  void add(ClusterView view, Diagnosis diagnosis) {
    long atMillis = view.atMillis();
    if (!hasServed && diagnosis.isServing()) {
      hasServed = true;
      // Discards the samples from the initial leader elections, which are not an outage.
      if (!samples.isEmpty() && atMillis - samples.getFirst().atMillis() <= STARTUP_GRACE_MILLIS) {
        samples.clear();
      }
    }
    if (!samples.isEmpty()) {
      long elapsedMillis = atMillis - samples.getLast().atMillis();
      if (elapsedMillis >= 0 && elapsedMillis < STEP_MILLIS - TOLERANCE_MILLIS) {
        return;
      }
      if (elapsedMillis < 0) {
        samples.clear();
      }
    }
    if (samples.size() == MAX_SAMPLES) {
      samples.removeFirst();
    }
    samples.addLast(StatusSample.of(view, traffic.get(), diagnosis));
  }

  /** Returns the samples, oldest first. */
  List<StatusSample> samples() {
    return List.copyOf(samples);
  }
}
