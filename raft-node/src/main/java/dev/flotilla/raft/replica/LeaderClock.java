package dev.flotilla.raft.replica;

import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.env.Clock;
import java.util.function.LongSupplier;

/**
 * The replicated wall clock of a group. The leader timestamps entries with it, and reads compare it
 * with expiry times (hazard H57 in docs/internals/hazards.md). The clock follows the latest time
 * that the wall clocks of a quorum have reached, so a minority of wrong clocks cannot move it
 * ahead:
 *
 * <ul>
 *   <li>The clock never goes back, and is never behind a reading of it that an entry, a heartbeat
 *       or a vote has carried. A quorum has seen a read's time before the read is answered, and the
 *       next leader learns that time from their votes. So an expired key does not reappear under
 *       the next leader.
 *   <li>A lag of more than a second, as after downtime, is corrected immediately, before a new
 *       leader timestamps its first command. Otherwise a key's TTL would start from the lagging
 *       time, and the later correction would expire the key early.
 *   <li>Other differences are slewed, by at most an eighth of the elapsed time.
 * </ul>
 */
final class LeaderClock {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final long JUMP_NANOS = 1_000_000_000L;
  private static final long COMPARE_EVERY_NANOS = 10_000_000L;
  private static final int SLEW_DIVISOR = 8;

  private final Clock clock;
  private final LongSupplier quorumMillis;
  private long groupNanos;
  private long lastReadNanos;
  private long comparedNanos;

  /** Remaining lag behind the quorum's wall clocks. */
  private long behindNanos;

  /** The group's time minus the monotonic time, as of the last reading. */
  private volatile long offsetNanos;

  /** The result of {@link #aheadMillis} at the last comparison with the wall clocks. */
  private volatile long publishedAheadMillis;

  /**
   * Creates the clock.
   *
   * @param lastMillis the group's time in the state machine, or 0 if it has none
   * @param quorumMillis gives {@link WallClocks#UNKNOWN} without contact to a quorum
   */
  LeaderClock(Clock clock, long lastMillis, LongSupplier quorumMillis) {
    this.clock = clock;
    this.quorumMillis = quorumMillis;
    this.lastReadNanos = clock.nanoTime();
    this.groupNanos = lastMillis * NANOS_PER_MILLI;
    this.comparedNanos = lastReadNanos - COMPARE_EVERY_NANOS;
    this.offsetNanos = groupNanos - lastReadNanos;
  }

  /** Moves this clock to a time received from another replica, if that is later. */
  void advanceTo(long groupMillis) {
    if (groupMillis * NANOS_PER_MILLI > groupNanos) {
      millis();
      groupNanos = Math.max(groupNanos, groupMillis * NANOS_PER_MILLI);
      offsetNanos = groupNanos - lastReadNanos;
    }
  }

  /** Makes a new leader's next reading compare with the wall clocks first. */
  void onElected() {
    comparedNanos = clock.nanoTime() - COMPARE_EVERY_NANOS;
  }

  long millis() {
    long now = clock.nanoTime();
    long elapsed = Math.max(0, now - lastReadNanos);
    lastReadNanos = now;
    groupNanos += elapsed;
    if (now - comparedNanos >= COMPARE_EVERY_NANOS) {
      comparedNanos = now;
      long quorumTime = quorumMillis.getAsLong();
      behindNanos =
          quorumTime == WallClocks.UNKNOWN ? 0 : quorumTime * NANOS_PER_MILLI - groupNanos;
      publishedAheadMillis = -behindNanos > JUMP_NANOS ? -behindNanos / NANOS_PER_MILLI : 0;
    }
    long step =
        behindNanos > JUMP_NANOS
            ? behindNanos
            : Math.clamp(behindNanos, -elapsed / SLEW_DIVISOR, elapsed / SLEW_DIVISOR);
    groupNanos += step;
    behindNanos -= step;
    offsetNanos = groupNanos - lastReadNanos;
    return groupNanos / NANOS_PER_MILLI;
  }

  /**
   * Returns the group's time; callable from any thread. The result is no earlier than any previous
   * reading, and keeps advancing while the node's event loop is idle.
   */
  long publishedMillis() {
    // Read the offset first. Slewing may lower it concurrently, and a lowered offset plus an older
    // nanoTime() could be earlier than a previous reading.
    long offset = offsetNanos;
    return (offset + clock.nanoTime()) / NANOS_PER_MILLI;
  }

  /**
   * Returns the difference by which times of the wall clock are translated; callable from any
   * thread. It is 0 below level 9, where replicas would disagree about a translated command.
   */
  long publishedAheadMillis(int level) {
    return level >= Levels.V0_8 ? publishedAheadMillis : 0;
  }

  /**
   * Returns how far this clock is ahead of a quorum's wall clocks, or 0 if the difference is under
   * a second or unknown.
   */
  long aheadMillis() {
    long quorumTime = quorumMillis.getAsLong();
    if (quorumTime == WallClocks.UNKNOWN) {
      return 0;
    }
    // Predict the next reading without updating the clock.
    long elapsed = Math.max(0, clock.nanoTime() - lastReadNanos);
    long aheadNanos = groupNanos + elapsed - elapsed / SLEW_DIVISOR - quorumTime * NANOS_PER_MILLI;
    return aheadNanos > JUMP_NANOS ? aheadNanos / NANOS_PER_MILLI : 0;
  }
}
