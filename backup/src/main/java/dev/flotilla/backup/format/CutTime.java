package dev.flotilla.backup.format;

import dev.flotilla.proto.archive.v1.ArchivedCut;

/**
 * When a cut was taken. Its label is the time of the group {@code meta}, which stays ahead for long
 * once a node's clock was. So an earlier time counts if two clocks confirm it: that of the command
 * and that of the node that took the cut. One clock that is behind changes nothing.
 */
public final class CutTime {
  /** Clocks that are set differ by less, and then the label is the more exact. */
  private static final long TOLERANCE_MILLIS = 1_000;

  private CutTime() {}

  /** In milliseconds since 1970. A cut of release 0.3 has only its label. */
  public static long of(ArchivedCut cut) {
    return earlier(cut, Math.max(cut.getClockMillis(), cut.getNodeClockMillis()));
  }

  /** The time if the command's clock alone was right. */
  public static long byCommand(ArchivedCut cut) {
    return earlier(cut, cut.getClockMillis());
  }

  /**
   * What to record as the node's clock. If that has jumped ahead, and the command's clock agrees
   * with what it would show otherwise, those are the two that confirm each other.
   */
  public static long nodeClock(long wallMillis, long steadyMillis, long commandMillis) {
    boolean hasJumped = wallMillis - steadyMillis > TOLERANCE_MILLIS;
    return hasJumped && Math.abs(steadyMillis - commandMillis) <= TOLERANCE_MILLIS
        ? steadyMillis
        : wallMillis;
  }

  private static long earlier(ArchivedCut cut, long clock) {
    return clock > 0 && clock < cut.getMillis() - TOLERANCE_MILLIS ? clock : cut.getMillis();
  }
}
