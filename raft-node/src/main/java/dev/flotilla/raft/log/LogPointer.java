package dev.flotilla.raft.log;

/**
 * The location of a record in the write-ahead log, packed into a long: segment sequence (upper 32
 * bits) and byte offset (lower 32 bits, unsigned). Locations of one group's entries grow with the
 * index, because replacing an entry replaces everything after it. So the first entry is always in
 * the oldest segment that the group needs.
 */
final class LogPointer {
  /**
   * The placeholder that replay at startup uses for an entry whose segment file has been deleted.
   * In an intact log, a later record compacts or replaces every such entry.
   */
  static final long ABSENT = -1;

  static final long MAX_OFFSET = (1L << 32) - 1;
  static final long MAX_SEQUENCE = Integer.MAX_VALUE;

  private LogPointer() {}

  static long of(long sequence, long offset) {
    if (sequence < 0 || sequence > MAX_SEQUENCE || offset < 0 || offset > MAX_OFFSET) {
      throw new IllegalArgumentException("offset " + offset + " in segment " + sequence);
    }
    return (sequence << 32) | offset;
  }

  static long sequence(long location) {
    return location >>> 32;
  }

  static long offset(long location) {
    return location & MAX_OFFSET;
  }
}
