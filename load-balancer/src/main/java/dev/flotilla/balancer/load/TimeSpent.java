package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.client.routing.TimePart;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;

/**
 * Where an operation's time went.
 *
 * @param nanos only the parts that took time, in the order of their constants
 * @param restarts how often it began again
 * @param group that it has last waited for; 0 = none
 */
public record TimeSpent(Map<TimePart, Long> nanos, int restarts, int group) {
  private static final TimePart[] PARTS = TimePart.values();

  public static TimeSpent allIn(TimePart part, long nanos) {
    return new TimeSpent(Map.of(part, nanos), 0, 0);
  }

  /**
   * The parts add up to the whole. Before its timer began, the operation was queued. One that was
   * shorter than the timer of its batch gets its share of each part.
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
