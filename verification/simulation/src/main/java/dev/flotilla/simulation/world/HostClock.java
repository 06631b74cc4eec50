package dev.flotilla.simulation.world;

import dev.flotilla.raft.env.Clock;

/**
 * The clocks of one simulated machine. The monotonic clock drifts at a fixed rate, and faults can
 * make the wall clock jump. A slow disk operation advances both clocks within the simulation event
 * that waits for it. The timeline is the simulation's true, virtual time.
 */
public final class HostClock implements Clock {
  private static final long PER_MILLION = 1_000_000L;

  /** The wall-clock time at which a run starts: 2030-01-01, in epoch milliseconds. */
  private static final long WALL_ORIGIN_MILLIS = 1_893_456_000_000L;

  private final Timeline timeline;
  private final long originNanos;
  private final long driftPerMillion;
  private long wallOffsetMillis;
  private long maxWallOffsetMillis;
  private boolean jumped;
  private long diskDelayNanos;

  HostClock(Timeline timeline, long originNanos, long driftPerMillion) {
    this.timeline = timeline;
    this.originNanos = originNanos;
    this.driftPerMillion = driftPerMillion;
  }

  @Override
  public long nanoTime() {
    long now = timeline.nowNanos() + diskDelayNanos;
    return originNanos + now + now * driftPerMillion / PER_MILLION;
  }

  @Override
  public long wallMillis() {
    return WALL_ORIGIN_MILLIS
        + wallOffsetMillis
        + (timeline.nowNanos() + diskDelayNanos) / PER_MILLION;
  }

  /** Returns the virtual time at which a correct wall clock shows the given time. */
  public static long timelineNanos(long wallMillis) {
    return (wallMillis - WALL_ORIGIN_MILLIS) * PER_MILLION;
  }

  /** Returns what a correct wall clock shows at the given virtual time. */
  public static long wallMillisAt(long timelineNanos) {
    return WALL_ORIGIN_MILLIS + timelineNanos / PER_MILLION;
  }

  /** Returns how far faults have set the wall clock ahead. */
  public long wallOffsetMillis() {
    return wallOffsetMillis;
  }

  public boolean hasJumped() {
    return jumped;
  }

  public void shiftWallClock(long millis) {
    jumped |= millis != 0;
    wallOffsetMillis += millis;
    maxWallOffsetMillis = Math.max(maxWallOffsetMillis, wallOffsetMillis);
  }

  /**
   * Returns an upper bound for all times that this wall clock has shown: the current time with the
   * largest offset so far.
   */
  public long maxWallMillis() {
    return WALL_ORIGIN_MILLIS + maxWallOffsetMillis + timeline.nowNanos() / PER_MILLION;
  }

  /** Adds time to the current event, which has waited for the disk or done measurable work. */
  public void addDelay(long nanos) {
    diskDelayNanos += nanos;
  }

  long diskDelayNanos() {
    return diskDelayNanos;
  }

  /** Returns and resets the total disk delay of the current event. */
  long takeDiskDelayNanos() {
    long waited = diskDelayNanos;
    diskDelayNanos = 0;
    return waited;
  }
}
