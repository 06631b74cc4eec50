package dev.flotilla.redis.command;

/** A half-open range {@code [from, to)} of positions in a list or a sorted set. */
public record IndexRange(long from, long to) {
  public static final IndexRange EMPTY = new IndexRange(0, 0);

  /** Returns the range between two bounds, which is empty unless {@code from < to}. */
  public static IndexRange between(long from, long to) {
    return from < to ? new IndexRange(from, to) : EMPTY;
  }

  /** Converts Redis's start and stop, which are inclusive and count from the end if negative. */
  public static IndexRange of(long start, long stop, long size) {
    long from = start < 0 ? Math.max(0, size + start) : start;
    long last = stop < 0 ? size + stop : Math.min(stop, size - 1);
    return between(from, last + 1);
  }

  public long length() {
    return to - from;
  }

  /** Returns up to {@code count} of the first positions, or of the last if {@code backwards}. */
  public IndexRange take(long count, boolean backwards) {
    long taken = Math.min(count, length());
    return backwards ? between(to - taken, to) : between(from, from + taken);
  }

  /** Returns this range without the positions that {@link #take} returns for the same arguments. */
  public IndexRange skip(long count, boolean backwards) {
    return take(Math.max(0, length() - count), !backwards);
  }
}
