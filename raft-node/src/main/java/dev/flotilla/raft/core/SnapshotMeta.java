package dev.flotilla.raft.core;

/**
 * The metadata of a Raft snapshot: the last included index and term, and the membership in effect
 * there. This record also describes a log's base. A new log begins after index 0 and term 0, with
 * the bootstrap membership.
 *
 * @param logChecksum the {@link LogChain} at this position, or 0 if unknown
 */
public record SnapshotMeta(long index, long term, int logChecksum, Membership membership) {

  /** Creates the metadata for a new log (index 0), or for one whose checksum is unknown. */
  public SnapshotMeta(long index, long term, Membership membership) {
    this(index, term, index == 0 ? LogChain.START : LogChain.UNKNOWN, membership);
  }

  /** Returns the metadata for a new log from an existing state, with a fresh checksum chain. */
  public static SnapshotMeta ofNewLog(long index, long term, Membership membership) {
    return new SnapshotMeta(index, term, LogChain.START, membership);
  }
}
