package dev.flotilla.backup.format;

import dev.flotilla.proto.archive.v1.ArchivedCut;

/**
 * Estimates the wall-clock time at which a cut (a consistent set of log positions) was taken. The
 * cut's timestamp ({@code getMillis}) follows the nodes' clocks but never goes back. If those
 * clocks jump ahead and are then corrected, the timestamps remain too high until real time catches
 * up. An earlier time is therefore used if two clocks confirm it: that of the backup process that
 * archived the cut ({@code getClockMillis}), and that of the node that took it ({@code
 * getNodeClockMillis}). A single clock that is behind has no effect.
 */
public final class CutTime {
  /** The maximum skew of synchronized clocks. Within it, the cut's timestamp is more precise. */
  private static final long TOLERANCE_MILLIS = 1_000;

  private CutTime() {}

  /**
   * Returns the cut's time in milliseconds since 1970. Release 0.3 recorded no clock readings, so
   * its cuts yield their timestamp.
   */
  public static long of(ArchivedCut cut) {
    return earlier(cut, Math.max(cut.getClockMillis(), cut.getNodeClockMillis()));
  }

  /** Returns the cut's time, trusting the backup process's clock alone. */
  public static long byBackupClock(ArchivedCut cut) {
    return earlier(cut, cut.getClockMillis());
  }

  /**
   * Returns the value to record as the node's clock reading. This is the node's wall clock, unless
   * that has jumped ahead and the backup process's clock agrees with {@code steadyMillis}, the
   * node's time without the jump.
   */
  public static long nodeClock(long wallMillis, long steadyMillis, long backupClockMillis) {
    boolean hasJumped = wallMillis - steadyMillis > TOLERANCE_MILLIS;
    return hasJumped && Math.abs(steadyMillis - backupClockMillis) <= TOLERANCE_MILLIS
        ? steadyMillis
        : wallMillis;
  }

  private static long earlier(ArchivedCut cut, long clock) {
    return clock > 0 && clock < cut.getMillis() - TOLERANCE_MILLIS ? clock : cut.getMillis();
  }
}
