package dev.flotilla.backup.archive;

/**
 * An inclusive range of times that can be restored from a backup and its archived log. Both ends
 * are timestamps of cuts. A backup without a log has a range of one instant.
 */
public record RestorableRange(long fromMillis, long toMillis) {
  /** A longer interval between consecutive cuts is a gap, which cannot be restored. */
  public static final long MAX_CUT_DISTANCE_MILLIS = 60_000;

  public boolean contains(long millis) {
    return fromMillis <= millis && millis <= toMillis;
  }
}
