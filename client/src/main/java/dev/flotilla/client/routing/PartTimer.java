package dev.flotilla.client.routing;

/**
 * Breaks the latency of an operation or a batch down into phases. Each instant belongs to exactly
 * one phase, even while several groups are queried concurrently. It implements {@link Persistence}
 * to receive the router's reports of waits and retries. Thread-safe.
 */
public final class PartTimer implements Persistence {
  private static final int PARTS = TimePart.values().length;

  private final long[] nanos = new long[PARTS];
  private TimePart current;
  private long sinceNanos;
  private int restarts;
  private int group;

  public PartTimer(TimePart first, long nowNanos) {
    this.current = first;
    this.sinceNanos = nowNanos;
  }

  /** Returns a copy, for operations that leave their batch and continue independently. */
  public synchronized PartTimer copy() {
    PartTimer copy = new PartTimer(current, sinceNanos);
    System.arraycopy(nanos, 0, copy.nanos, 0, PARTS);
    copy.restarts = restarts;
    copy.group = group;
    return copy;
  }

  /** Attributes the time from now on to the given phase. */
  public synchronized void enter(TimePart next, long nowNanos) {
    charge(current, nowNanos);
    current = next;
  }

  @Override
  public synchronized void waited(TimePart part, int forGroup, long fromNanos, long toNanos) {
    charge(current, fromNanos);
    charge(part, toNanos);
    waitsFor(forGroup);
  }

  /**
   * Records the group that the operation is waiting for. An id of 0 leaves the record unchanged.
   */
  public synchronized void waitsFor(int forGroup) {
    group = forGroup == 0 ? group : forGroup;
  }

  @Override
  public synchronized void beganAgain() {
    restarts++;
  }

  private void charge(TimePart part, long untilNanos) {
    if (untilNanos - sinceNanos > 0) {
      nanos[part.ordinal()] += untilNanos - sinceNanos;
      sinceNanos = untilNanos;
    }
  }

  /** Returns the time spent in each phase until {@code endNanos}, indexed by ordinal. */
  public synchronized long[] nanosUntil(long endNanos) {
    long[] all = nanos.clone();
    all[current.ordinal()] += Math.max(0, endNanos - sinceNanos);
    return all;
  }

  public synchronized int restarts() {
    return restarts;
  }

  /** Returns the group that the operation last waited for, or 0 if there is none. */
  public synchronized int group() {
    return group;
  }
}
