package dev.flotilla.raft.core;

/**
 * The position before a log's first entry, and the membership effective there. A new log begins
 * after index 0 and term 0, with the bootstrap membership.
 *
 * @param chain checksum of the log up to there, see {@link LogChain}; 0 when unknown
 */
public record SnapshotMeta(long index, long term, int chain, Membership membership) {

  /** A new log, or one that lost what came before this position. */
  public SnapshotMeta(long index, long term, Membership membership) {
    this(index, term, index == 0 ? LogChain.START : LogChain.UNKNOWN, membership);
  }

  /** A new log that begins after a given state. */
  public static SnapshotMeta first(long index, long term, Membership membership) {
    return new SnapshotMeta(index, term, LogChain.START, membership);
  }
}
