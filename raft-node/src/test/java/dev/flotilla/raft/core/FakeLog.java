package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.List;

/** An in-memory Raft log that treats every write as immediately durable. */
final class FakeLog implements LogReader {
  private SnapshotMeta base;
  private final List<Entry> entries = new ArrayList<>();
  HardState hardState = HardState.INITIAL;

  /** The number of reads that the Raft core could not serve from its in-memory entries. */
  int reads;

  FakeLog(SnapshotMeta base) {
    this.base = base;
  }

  static FakeLog ofVoters(Integer... voters) {
    return new FakeLog(
        new SnapshotMeta(0, 0, Membership.ofVoters(new java.util.TreeSet<>(List.of(voters)))));
  }

  @Override
  public SnapshotMeta base() {
    return base;
  }

  @Override
  public long lastIndex() {
    return base.index() + entries.size();
  }

  Entry get(long index) {
    return entries.get((int) (index - base.index() - 1));
  }

  long termAt(long index) {
    return index == base.index() ? base.term() : get(index).term();
  }

  boolean holds(long index, long term) {
    if (index <= base.index()) {
      return true; // covered by the snapshot; state equality is checked elsewhere
    }
    return index <= lastIndex() && termAt(index) == term;
  }

  @Override
  public List<Entry> read(long from, long to, long maxBytes) {
    if (from <= base.index() || to > lastIndex() || from > to) {
      throw new IllegalArgumentException(
          "read " + from + ".." + to + " of " + (base.index() + 1) + ".." + lastIndex());
    }
    reads++;
    List<Entry> read = new ArrayList<>();
    long bytes = 0;
    for (long index = from; index <= to; index++) {
      bytes += get(index).sizeBytes();
      if (!read.isEmpty() && bytes > maxBytes) {
        break;
      }
      read.add(get(index));
    }
    return read;
  }

  /** Returns how many entries were replaced. */
  int append(List<Entry> added) {
    long first = added.getFirst().index();
    if (first <= base.index() || first > lastIndex() + 1) {
      throw new IllegalArgumentException(
          "append at " + first + " to " + (base.index() + 1) + ".." + lastIndex());
    }
    int replaced = (int) (lastIndex() - first + 1);
    entries.subList(entries.size() - replaced, entries.size()).clear();
    entries.addAll(added);
    return replaced;
  }

  void compactTo(SnapshotMeta newBase) {
    entries.subList(0, (int) (newBase.index() - base.index())).clear();
    base = newBase;
  }

  void resetTo(SnapshotMeta newBase) {
    entries.clear();
    base = newBase;
  }
}
