package dev.flotilla.raft.core;

import java.util.List;

/** Read access to the stored log of one group. Implemented by the write-ahead log. */
public interface LogReader {
  /** Returns the position before the first entry, with the membership effective there. */
  SnapshotMeta base();

  /** Returns the index of the last entry, or {@code base().index()} when there is none. */
  long lastIndex();

  /**
   * Returns the entries {@code from..to} in order. Both bounds are inclusive and must be within the
   * log. The result has at least one entry, and otherwise only as many as fit into {@code
   * maxBytes}, measured by {@link Entry#sizeBytes()}.
   *
   * @throws java.io.UncheckedIOException when the disk fails or a record is damaged
   */
  List<Entry> read(long from, long to, long maxBytes);

  /** Returns the membership effective at an index of the log. Reads all entries up to there. */
  default Membership membershipAt(long index) {
    long pageBytes = 1L << 20;
    Membership membership = base().membership();
    long next = base().index() + 1;
    while (next <= index) {
      for (Entry entry : read(next, index, pageBytes)) {
        if (entry.kind() == EntryKind.MEMBERSHIP) {
          membership = MembershipCodec.decode(entry.payload());
        }
        next++;
      }
    }
    return membership;
  }
}
