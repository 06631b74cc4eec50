package dev.flotilla.backup.archive;

/**
 * Times that can be restored: from one cut's label to another's, both included. A backup without a
 * log is a range of one instant. Between two ranges is a gap.
 */
public record RestorableRange(long fromMillis, long toMillis) {
  /** Cuts that are further apart have a gap between them. */
  public static final long MAX_CUT_DISTANCE_MILLIS = 60_000;

  public boolean contains(long millis) {
    return fromMillis <= millis && millis <= toMillis;
  }
}
