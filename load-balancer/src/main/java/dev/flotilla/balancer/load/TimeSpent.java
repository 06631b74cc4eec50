package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.client.routing.TimePart;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;

/**
 * The latency breakdown of an operation by phase ({@link TimePart}).
 *
 * @param nanos the duration of each phase that took any time, in enum order
 * @param restarts the number of times that the operation was restarted
 * @param group the id of the group that the operation last waited for, or 0 if there is none
 */
public record TimeSpent(Map<TimePart, Long> nanos, int restarts, int group) {
  private static final TimePart[] PARTS = TimePart.values();

  public static TimeSpent allIn(TimePart part, long nanos) {
    return new TimeSpent(Map.of(part, nanos), 0, 0);
  }

  /**
   * Creates a breakdown whose phases add up to {@code wholeNanos}. Time before the timer started
   * counts as queueing. If the operation was shorter than its batch's shared timer, all phases are
   * scaled down proportionally.
   */
  public static TimeSpent of(PartTimer timer, long wholeNanos, long endNanos) {
    long[] measured = timer.nanosUntil(endNanos);
    long sum = Arrays.stream(measured).sum();
    measured[TimePart.QUEUED.ordinal()] += Math.max(0, wholeNanos - sum);
    double share = sum > wholeNanos ? (double) wholeNanos / sum : 1;
    Map<TimePart, Long> parts = new EnumMap<>(TimePart.class);
    for (TimePart part : PARTS) {
      long spent = Math.round(measured[part.ordinal()] * share);
      if (spent > 0) {
        parts.put(part, spent);
      }
    }
    return new TimeSpent(parts, timer.restarts(), timer.group());
  }

  public TimePart largest() {
    return nanos.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .orElse(TimePart.QUEUED);
  }
}
