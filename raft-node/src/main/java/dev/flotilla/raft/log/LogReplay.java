package dev.flotilla.raft.log;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Rebuilds every group's state from the records of the write-ahead log, in write order. The first
 * segment's checkpoint gives the initial state; every later one must agree with the state replayed
 * so far. Entries in deleted segments are marked absent. By the end, all of them must have been
 * compacted, reset or replaced.
 */
final class LogReplay {
  private final SortedMap<Integer, GroupState> groups = new TreeMap<>();
  private final Set<Integer> checkpointed = new HashSet<>();
  private boolean sawCheckpoint;
  private boolean inFirstCheckpoint;
  private long expectedGroups;

  SortedMap<Integer, GroupState> groups() {
    return groups;
  }

  /** Applies the record at a {@link LogPointer}, and throws if it does not fit the state. */
  void apply(Record record, String path, long location) throws LogDamagedException {
    try {
      if (!sawCheckpoint && record.type() != RecordType.CHECKPOINT) {
        throw new IllegalArgumentException("the segment does not begin with a checkpoint");
      }
      apply(record, location);
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      throw new LogDamagedException(
          "%s at byte %s: %s of group %s, index %s: %s"
              .formatted(
                  path,
                  LogPointer.offset(location),
                  record.type(),
                  record.group(),
                  record.index(),
                  e.getMessage()),
          e);
    }
  }

  /** Copies records to a new segment and applies them with their new locations. */
  void moveTo(Segment segment, BatchWriter writer, List<LogRecovery.LocatedRecord> records)
      throws IOException {
    for (LogRecovery.LocatedRecord record : records) {
      apply(record.record(), segment.path, writer.copy(record.record()));
    }
  }

  private void apply(Record record, long location) {
    RecordType type = record.type();
    if (type == null) {
      throw new IllegalArgumentException("unknown type");
    }
    switch (type) {
      case ENTRY -> entry(group(record), record, location);
      // The index field of this record holds the vote.
      case HARD_STATE ->
          group(record).setHardState(new HardState(record.term(), Math.toIntExact(record.index())));
      case CREATE -> {
        GroupState created = new GroupState(record.group(), record.base());
        if (groups.putIfAbsent(record.group(), created) != null) {
          throw new IllegalArgumentException("the group exists already");
        }
      }
      case COMPACT -> group(record).compactTo(record.base());
      case RESET -> group(record).resetTo(record.base());
      case REMOVE -> {
        group(record); // throws if the group is unknown
        groups.remove(record.group());
      }
      case CHECKPOINT -> startCheckpoint(record);
      case CHECKPOINT_GROUP -> checkpointGroup(record);
    }
  }

  private static void entry(GroupState group, Record record, long location) {
    if (LogFormat.kindOf(record.kind()) == null) {
      throw new IllegalArgumentException("entry of unknown kind " + record.kind());
    }
    group.checkAppend(record.index());
    group.truncateFrom(record.index());
    group.append(location, record.payloadLength());
  }

  private void startCheckpoint(Record record) {
    finishCheckpoint();
    inFirstCheckpoint = !sawCheckpoint;
    sawCheckpoint = true;
    expectedGroups = record.index();
    checkpointed.clear();
    if (!inFirstCheckpoint && expectedGroups != groups.size()) {
      throw new IllegalArgumentException(
          "the checkpoint counts " + expectedGroups + " groups, the log holds " + groups.keySet());
    }
  }

  private void checkpointGroup(Record record) {
    ByteBuffer payload = record.payload();
    long lastIndex = payload.getLong();
    HardState hardState = new HardState(payload.getLong(), payload.getInt());
    SnapshotMeta base =
        new SnapshotMeta(
            record.index(),
            record.term(),
            (int) record.timestampOrChecksum(),
            MembershipCodec.decode(payload));
    if (!checkpointed.add(record.group())) {
      throw new IllegalArgumentException("the group appears twice in the checkpoint");
    }
    if (inFirstCheckpoint) {
      GroupState group = new GroupState(record.group(), base);
      group.setHardState(hardState);
      while (group.lastIndex() < lastIndex) {
        group.append(LogPointer.ABSENT, 0);
      }
      groups.put(record.group(), group);
      return;
    }
    GroupState group = group(record);
    if (!group.base().equals(base)
        || !group.hardState().equals(hardState)
        || group.lastIndex() != lastIndex) {
      throw new IllegalArgumentException(
          "the checkpoint says base %s, %s, last %s; the records before it say base %s, %s, last %s"
              .formatted(
                  base, hardState, lastIndex, group.base(), group.hardState(), group.lastIndex()));
    }
  }

  /** Checks that the last checkpoint is complete. */
  void finishCheckpoint() {
    if (checkpointed.size() != expectedGroups) {
      throw new IllegalArgumentException(
          "the checkpoint before counts "
              + expectedGroups
              + " groups and holds "
              + checkpointed.size());
    }
  }

  /** Called after the last record: throws if a group still needs an absent entry. */
  void finish(String directory) throws LogDamagedException {
    try {
      finishCheckpoint();
    } catch (IllegalArgumentException e) {
      throw new LogDamagedException(directory + ": " + e.getMessage(), e);
    }
    for (GroupState group : groups.values()) {
      EntryIndex entries = group.entries();
      if (!entries.isEmpty() && entries.firstLocation() == LogPointer.ABSENT) {
        throw new LogDamagedException(
            "%s: group %s lacks its entries from %s on: a segment is missing"
                .formatted(directory, group.group, group.base().index() + 1));
      }
    }
  }

  private GroupState group(Record record) {
    GroupState group = groups.get(record.group());
    if (group == null) {
      throw new IllegalArgumentException("the log does not hold the group");
    }
    return group;
  }
}
