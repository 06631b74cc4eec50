package dev.flotilla.simulation.world;

import java.util.PriorityQueue;

/**
 * Virtual time and its scheduled events. Time only advances from one event to the next. Events of
 * the same instant run in the order in which they were scheduled.
 */
public final class Timeline {
  private record Event(long atNanos, long sequence, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
    }
  }

  /** A run with more pending events would probably never end. */
  private static final int MAX_PENDING = 1_000_000;

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private long nowNanos;
  private long sequence;
  private long executed;

  /** Nanoseconds since the run began. */
  public long nowNanos() {
    return nowNanos;
  }

  public long eventCount() {
    return executed;
  }

  /** Schedules an action. A time in the past means now. */
  public void at(long atNanos, Runnable action) {
    if (events.size() >= MAX_PENDING) {
      throw new IllegalStateException("more than " + MAX_PENDING + " events wait");
    }
    events.add(new Event(Math.max(atNanos, nowNanos), sequence++, action));
  }

  public void after(long delayNanos, Runnable action) {
    at(delayNanos > Long.MAX_VALUE - nowNanos ? Long.MAX_VALUE : nowNanos + delayNanos, action);
  }

  /**
   * Runs the next event if it is due by {@code untilNanos}. Otherwise advances the clock to that
   * time and returns false.
   */
  public boolean step(long untilNanos) {
    Event next = events.peek();
    if (next == null || next.atNanos() > untilNanos) {
      nowNanos = Math.max(nowNanos, untilNanos);
      return false;
    }
    events.remove();
    nowNanos = next.atNanos();
    executed++;
    next.action().run();
    return true;
  }
}
