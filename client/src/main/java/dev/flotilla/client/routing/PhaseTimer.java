package dev.flotilla.client.routing;

/**
 * Breaks the latency of an operation or a batch down into phases. Each instant belongs to exactly
 * one phase, even while several groups are queried concurrently. The timer implements {@link
 * RetryPolicy} because a request's policy is notified of its waits and retries. Thread-safe.
 */
public final class PhaseTimer implements RetryPolicy {
  private static final int PHASE_COUNT = LatencyPhase.values().length;

  private final long[] nanos = new long[PHASE_COUNT];
  private LatencyPhase current;
  private long sinceNanos;
  private int retries;
  private int group;

  public PhaseTimer(LatencyPhase first, long nowNanos) {
    this.current = first;
    this.sinceNanos = nowNanos;
  }

  /** Returns a copy, for operations that leave their batch and continue independently. */
  public synchronized PhaseTimer copy() {
    PhaseTimer copy = new PhaseTimer(current, sinceNanos);
    System.arraycopy(nanos, 0, copy.nanos, 0, PHASE_COUNT);
    copy.retries = retries;
    copy.group = group;
    return copy;
  }

  /** Attributes the time from now on to the given phase. */
  public synchronized void enter(LatencyPhase next, long nowNanos) {
    charge(current, nowNanos);
    current = next;
  }

  @Override
  public synchronized void onWait(LatencyPhase phase, int forGroup, long fromNanos, long toNanos) {
    charge(current, fromNanos);
    charge(phase, toNanos);
    setAwaitedGroup(forGroup);
  }

  /** Records the group that the operation is waiting for. An id of 0 is ignored. */
  public synchronized void setAwaitedGroup(int forGroup) {
    group = forGroup == 0 ? group : forGroup;
  }

  @Override
  public synchronized void onRetry() {
    retries++;
  }

  private void charge(LatencyPhase phase, long untilNanos) {
    if (untilNanos - sinceNanos > 0) {
      nanos[phase.ordinal()] += untilNanos - sinceNanos;
      sinceNanos = untilNanos;
    }
  }

  /** Returns the time spent in each phase until {@code endNanos}, indexed by ordinal. */
  public synchronized long[] nanosUntil(long endNanos) {
    long[] all = nanos.clone();
    all[current.ordinal()] += Math.max(0, endNanos - sinceNanos);
    return all;
  }

  public synchronized int retries() {
    return retries;
  }

  /** Returns the group that the operation last waited for, or 0 if there is none. */
  public synchronized int group() {
    return group;
  }
}
