package dev.flotilla.raft.log;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.SnapshotMeta;

/**
 * The write-ahead log's in-memory state for one group: its hard state, the locations of its entries
 * in the log files, and its base (the position just before its first entry). Writing and replaying
 * a record use the same methods, so that a restart leads to the same state.
 *
 * <p>Invariant: {@code entries} holds exactly the indexes after {@code base.index()} without a gap.
 */
final class GroupState {
  final int group;
  private final EntryIndex entries;
  private SnapshotMeta base;
  private HardState hardState = HardState.INITIAL;

  GroupState(int group, SnapshotMeta base) {
    this.group = group;
    this.base = base;
    this.entries = new EntryIndex(base.index() + 1);
  }

  SnapshotMeta base() {
    return base;
  }

  HardState hardState() {
    return hardState;
  }

  long lastIndex() {
    return entries.lastIndex();
  }

  EntryIndex entries() {
    return entries;
  }

  void setHardState(HardState hardState) {
    this.hardState = hardState;
  }

  /** Throws unless an entry may have this index: directly after the last, or in place of one. */
  void checkAppend(long index) {
    if (index <= base.index() || index > lastIndex() + 1) {
      throw new IllegalArgumentException(
          "group %s: entry %s does not fit a log of %s..%s"
              .formatted(group, index, base.index() + 1, lastIndex()));
    }
  }

  void truncateFrom(long index) {
    entries.truncateFrom(index);
  }

  void append(long location, int payloadLength) {
    entries.append(location, payloadLength);
  }

  void checkCompact(SnapshotMeta newBase) {
    if (newBase.index() < base.index() || newBase.index() > lastIndex()) {
      throw new IllegalArgumentException(
          "group %s: base %s lies outside a log of %s..%s"
              .formatted(group, newBase.index(), base.index() + 1, lastIndex()));
    }
  }

  void compactTo(SnapshotMeta newBase) {
    checkCompact(newBase);
    entries.dropThrough(newBase.index());
    base = newBase;
  }

  void resetTo(SnapshotMeta newBase) {
    entries.restartAt(newBase.index() + 1);
    base = newBase;
  }
}
