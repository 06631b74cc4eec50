package dev.flotilla.client.routing;

/**
 * Divides the time of an operation, or of a batch of them, into parts. Each instant belongs to one
 * part, also while several groups are asked at once. Thread-safe.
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

  /** For a piece of a batch, which goes on by itself. */
  public synchronized PartTimer copy() {
    PartTimer copy = new PartTimer(current, sinceNanos);
    System.arraycopy(nanos, 0, copy.nanos, 0, PARTS);
    copy.restarts = restarts;
    copy.group = group;
    return copy;
  }

  /** The time from now on belongs to this part. */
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
   * @param forGroup 0 = none in particular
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

  /** The time of each part until then, by its ordinal. */
  public synchronized long[] nanosUntil(long endNanos) {
    long[] all = nanos.clone();
    all[current.ordinal()] += Math.max(0, endNanos - sinceNanos);
    return all;
  }

  public synchronized int restarts() {
    return restarts;
  }

  /** The group that it has last waited for; 0 = none. */
  public synchronized int group() {
    return group;
  }
}
