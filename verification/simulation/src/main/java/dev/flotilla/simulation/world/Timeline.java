package dev.flotilla.simulation.world;

import java.util.PriorityQueue;

/**
 * The virtual clock and event queue of the discrete-event simulation. Time advances only from one
 * event to the next. Events with the same time run in the order in which they were scheduled.
 */
public final class Timeline {
  private record Event(long atNanos, long sequence, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
    }
  }

  /** The number of pending events at which a run is assumed not to terminate. */
  private static final int MAX_PENDING = 1_000_000;

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private long nowNanos;
  private long sequence;
  private long executed;

  /** Returns the virtual nanoseconds since the run began. */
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
