package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;

/**
 * The latency breakdown of an operation by phase ({@link LatencyPhase}).
 *
 * @param nanos the duration of each phase that took any time, in enum order
 * @param restarts the number of times that the operation was retried within the balancer
 * @param group the id of the group that the operation last waited for, or 0 if there is none
 */
public record TimeSpent(Map<LatencyPhase, Long> nanos, int restarts, int group) {
  private static final LatencyPhase[] PHASES = LatencyPhase.values();

  public static TimeSpent ofSinglePhase(LatencyPhase phase, long nanos) {
    return new TimeSpent(Map.of(phase, nanos), 0, 0);
  }

  /**
   * Creates a breakdown whose phases add up to {@code totalNanos}. Time before the timer started
   * counts as queueing. If a batch's shared timer has measured more, all phases are scaled down.
   */
  public static TimeSpent of(PhaseTimer timer, long totalNanos, long endNanos) {
    long[] measured = timer.nanosUntil(endNanos);
    long sum = Arrays.stream(measured).sum();
    measured[LatencyPhase.QUEUED.ordinal()] += Math.max(0, totalNanos - sum);
    double scale = sum > totalNanos ? (double) totalNanos / sum : 1;
    Map<LatencyPhase, Long> phaseNanos = new EnumMap<>(LatencyPhase.class);
    for (LatencyPhase phase : PHASES) {
      long spent = Math.round(measured[phase.ordinal()] * scale);
      if (spent > 0) {
        phaseNanos.put(phase, spent);
      }
    }
    return new TimeSpent(phaseNanos, timer.retries(), timer.group());
  }

  public LatencyPhase longestPhase() {
    return nanos.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .orElse(LatencyPhase.QUEUED);
  }
}
