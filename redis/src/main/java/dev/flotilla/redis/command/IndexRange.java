package dev.flotilla.redis.command;

/** Positions in a list or a sorted set, from {@code from} up to but not including {@code to}. */
public record IndexRange(long from, long to) {
  public static final IndexRange EMPTY = new IndexRange(0, 0);

  /** The positions between two bounds, which are empty if the bounds cross. */
  public static IndexRange between(long from, long to) {
    return from < to ? new IndexRange(from, to) : EMPTY;
  }

  /** Redis's start and stop: both are included, and negative ones count from the end. */
  public static IndexRange of(long start, long stop, long size) {
    long from = start < 0 ? Math.max(0, size + start) : start;
    long last = stop < 0 ? size + stop : Math.min(stop, size - 1);
    return between(from, last + 1);
  }

  public long length() {
    return to - from;
  }

  /** Up to {@code count} of these positions, from the end if {@code backwards}. */
  public IndexRange take(long count, boolean backwards) {
    long taken = Math.min(count, length());
    return backwards ? between(to - taken, to) : between(from, from + taken);
  }

  /** What {@link #take} leaves. */
  public IndexRange skip(long count, boolean backwards) {
    return take(Math.max(0, length() - count), !backwards);
  }
}
