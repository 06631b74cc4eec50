package dev.flotilla.raft.log;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.LogReader;
import dev.flotilla.raft.core.SnapshotMeta;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * A group's Raft log, stored in the write-ahead log that all groups of a node share. Writes are
 * buffered until {@link WriteAheadLog#sync()}. A failed write makes all later calls fail too.
 */
public final class GroupLog implements LogReader {
  private final WriteAheadLog log;
  private final GroupState state;
  private final BatchWriter writer;
  private final EntryReader reader;

  GroupLog(WriteAheadLog log, GroupState state, BatchWriter writer, EntryReader reader) {
    this.log = log;
    this.state = state;
    this.writer = writer;
    this.reader = reader;
  }

  @Override
  public SnapshotMeta base() {
    return state.base();
  }

  @Override
  public long lastIndex() {
    return state.lastIndex();
  }

  public HardState hardState() {
    return state.hardState();
  }

  /** Returns the size of this group's entries, which compaction could free. */
  public long sizeBytes() {
    return state.entries().sizeBytes();
  }

  /** Returns the size of the entries above {@code index}, which need not be in the log. */
  public long bytesAfter(long index) {
    return state.entries().bytesAfter(index);
  }

  /**
   * Returns whether retaining the entry at {@code index} prevents the shared log from shrinking by
   * {@code bytes}. The shared log shrinks only by deleting its oldest segment files.
   */
  public boolean blocksReclaim(long index, long bytes) {
    return log.blocksReclaim(LogPointer.sequence(state.entries().location(index)), bytes);
  }

  @Override
  public List<Entry> read(long from, long to, long maxBytes) {
    log.checkUsable();
    if (from > to || from <= state.base().index() || to > state.lastIndex()) {
      throw new IllegalArgumentException(
          "group %s: entries %s..%s of a log of %s..%s"
              .formatted(state.group, from, to, state.base().index() + 1, state.lastIndex()));
    }
    try {
      return reader.read(state, from, to, maxBytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Appends entries without a gap. If the first one's index exists, they replace that tail. */
  public void append(List<Entry> entries) {
    log.checkUsable(state);
    if (entries.isEmpty()) {
      return;
    }
    long first = entries.getFirst().index();
    state.checkAppend(first);
    for (int i = 1; i < entries.size(); i++) {
      if (entries.get(i).index() != first + i) {
        throw new IllegalArgumentException(
            "group %s: found entry %s, expected %s"
                .formatted(state.group, entries.get(i).index(), first + i));
      }
    }
    if (first <= state.lastIndex()) {
      state.truncateFrom(first);
      log.markReclaimable();
    }
    try {
      for (int i = 0; i < entries.size(); i++) {
        Entry entry = entries.get(i);
        state.append(writer.putEntry(state.group, entry), entry.payload().length);
      }
    } catch (IOException e) {
      throw log.poison(e);
    }
  }

  public void setHardState(HardState hardState) {
    log.checkUsable(state);
    try {
      writer.putHardState(state.group, hardState);
    } catch (IOException e) {
      throw log.poison(e);
    }
    state.setHardState(hardState);
  }

  /**
   * Removes everything up to the base; later entries stay. {@code markReclaimable} makes the next
   * sync look for unused segment files.
   */
  public void compactTo(SnapshotMeta base) {
    log.checkUsable(state);
    state.checkCompact(base);
    try {
      writer.putBase(RecordType.COMPACT, state.group, base);
    } catch (IOException e) {
      throw log.poison(e);
    }
    state.compactTo(base);
    log.markReclaimable();
  }

  /** Empties the log because a snapshot has replaced it. The log then begins after the base. */
  public void resetTo(SnapshotMeta base) {
    log.checkUsable(state);
    try {
      writer.putBase(RecordType.RESET, state.group, base);
    } catch (IOException e) {
      throw log.poison(e);
    }
    state.resetTo(base);
    log.markReclaimable();
  }
}
