package dev.flotilla.raft.core;

import java.util.List;

/** Read access to the stored log of one group. Implemented by the write-ahead log. */
public interface LogReader {
  /** The position before the first entry, with the membership effective there. */
  SnapshotMeta base();

  /** Index of the last entry, or {@code base().index()} when there is none. */
  long lastIndex();

  /**
   * Entries {@code from..to}, both included and both within the log, in order: at least one, then
   * only while they fit into {@code maxBytes} by {@link Entry#sizeBytes()}.
   *
   * @throws java.io.UncheckedIOException when the disk fails or a record is damaged
   */
  List<Entry> read(long from, long to, long maxBytes);

  /** The membership effective at an index of the log. Reads all entries up to that index. */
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
