package dev.flotilla.server.upgrade.format1;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds each group's Raft log from the records of a WAL in the legacy on-disk format 1. Entry
 * payloads stay on disk until they are read. A record has these fields, by byte offset:
 *
 * <pre>
 * record   0 crc32c u32 | 4 length u32 | 8 type u8 | 9 kind u8 | 12 group u32 | 16 term u64
 *          24 index u64 | 32 timestamp u64 | 40 payload
 * </pre>
 */
final class Format1Log {
  private static final int HEADER_BYTES = 40;

  private static final int ENTRY = 1;
  private static final int HARD_STATE = 2;
  private static final int CREATE = 3;
  private static final int COMPACT = 4;
  private static final int RESET = 5;
  private static final int REMOVE = 6;

  /** Begins each segment file, and is followed by one {@code CHECKPOINT_GROUP} record per group. */
  private static final int CHECKPOINT = 7;

  private static final int CHECKPOINT_GROUP = 8;

  /**
   * A log entry and the location of its payload. {@code kind} is the code of an {@link EntryKind},
   * and {@code file} is the payload's segment, or null if that was deleted.
   */
  record StoredEntry(
      long index,
      long term,
      int kind,
      long timestampMillis,
      @Nullable DiskFile file,
      long position,
      int length) {

    /** Reads the entry and converts it to the current encoding. */
    Entry read() throws IOException {
      if (file == null) {
        throw new IOException("the log lacks entry " + index + ": a segment is missing");
      }
      ByteBuffer payload = ByteBuffer.allocate(length);
      file.read(position, payload);
      EntryKind entryKind =
          switch (kind) {
            case 1 -> EntryKind.COMMAND;
            case 2 -> EntryKind.NOOP;
            case 3 -> EntryKind.MEMBERSHIP;
            default -> throw new IOException("entry " + index + " has the unknown kind " + kind);
          };
      return new Entry(
          index,
          term,
          entryKind,
          timestampMillis,
          Format1Payloads.convert(entryKind, payload.array()));
    }
  }

  /** The Raft log of one group, which has been compacted up to its {@code base}. */
  static final class Group {
    /** The consecutive entries that follow the base. */
    final Deque<StoredEntry> entries = new ArrayDeque<>();

    SnapshotMeta base;
    HardState hardState = HardState.INITIAL;

    private Group(SnapshotMeta base) {
      this.base = base;
    }

    long lastIndex() {
      return base.index() + entries.size();
    }

    /** Returns whether the base or an entry has the given index and term. */
    boolean contains(long index, long term) {
      return (index == base.index() && term == base.term())
          || entries.stream().anyMatch(entry -> entry.index() == index && entry.term() == term);
    }

    private void append(StoredEntry entry) throws IOException {
      if (entry.index() <= base.index() || entry.index() > lastIndex() + 1) {
        throw new IOException("entry " + entry.index() + " does not fit the log");
      }
      while (lastIndex() >= entry.index()) {
        entries.removeLast();
      }
      entries.addLast(entry);
    }

    private void compactTo(SnapshotMeta newBase) throws IOException {
      if (newBase.index() < base.index() || newBase.index() > lastIndex()) {
        throw new IOException("the base " + newBase.index() + " lies outside the log");
      }
      for (long index = base.index(); index < newBase.index(); index++) {
        entries.removeFirst();
      }
      base = newBase;
    }
  }

  private final SortedMap<Integer, Group> groups = new TreeMap<>();
  private int checkpoints;

  SortedMap<Integer, Group> groups() {
    return groups;
  }

  /** Applies a verified batch's records, the first of which is at this file offset. */
  void add(ByteBuffer records, DiskFile file, long position) throws IOException {
    int offset = 0;
    while (offset < records.limit()) {
      int length = records.getInt(offset + 4);
      ByteBuffer record = records.slice(offset, HEADER_BYTES + length).order(records.order());
      apply(record.position(HEADER_BYTES), file, position + offset + HEADER_BYTES);
      offset += HEADER_BYTES + length;
    }
  }

  /** Applies one record, whose buffer must be positioned at the payload. */
  private void apply(ByteBuffer record, DiskFile file, long payloadPosition) throws IOException {
    int id = record.getInt(12);
    long term = record.getLong(16);
    long index = record.getLong(24);
    switch (record.get(8)) {
      case ENTRY ->
          group(id)
              .append(
                  new StoredEntry(
                      index,
                      term,
                      record.get(9),
                      record.getLong(32),
                      file,
                      payloadPosition,
                      record.remaining()));
      // This record's index field holds the vote.
      case HARD_STATE -> group(id).hardState = new HardState(term, Math.toIntExact(index));
      case CREATE -> groups.put(id, new Group(readBase(record)));
      case COMPACT -> group(id).compactTo(readBase(record));
      case RESET -> {
        group(id).entries.clear();
        group(id).base = readBase(record);
      }
      case REMOVE -> groups.remove(id);
      case CHECKPOINT -> checkpoints++;
      case CHECKPOINT_GROUP -> applyCheckpoint(id, record);
      default -> throw new IOException("the log holds a record of the type " + record.get(8));
    }
  }

  /**
   * Applies a group's checkpoint record, which restates its base, last index and hard state. The
   * first one initializes the group, and each later one must agree with the records before it.
   */
  private void applyCheckpoint(int id, ByteBuffer record) throws IOException {
    long lastIndex = record.getLong();
    HardState hardState = new HardState(record.getLong(), record.getInt());
    if (checkpoints == 1) {
      Group group = new Group(readBase(record));
      group.hardState = hardState;
      while (group.lastIndex() < lastIndex) {
        // A placeholder for an entry whose segment has been deleted.
        group.append(new StoredEntry(group.lastIndex() + 1, 0, 0, 0, null, 0, 0));
      }
      groups.put(id, group);
    } else if (group(id).lastIndex() != lastIndex || !group(id).hardState.equals(hardState)) {
      throw new IOException("a checkpoint of group " + id + " differs from the records before it");
    }
  }

  private static SnapshotMeta readBase(ByteBuffer record) {
    Membership membership = Format1Payloads.membershipOfBase(record);
    return new SnapshotMeta(record.getLong(24), record.getLong(16), membership);
  }

  private Group group(int id) throws IOException {
    Group group = groups.get(id);
    if (group == null) {
      throw new IOException("the log has a record of group " + id + ", but not the group");
    }
    return group;
  }
}
