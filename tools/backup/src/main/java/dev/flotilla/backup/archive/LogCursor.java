package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.archive.v1.GroupEntries;
import dev.flotilla.proto.raft.v1.Entry;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.request.CommandFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Decodes one group's archived log from its checkpoint to a cut, and checks for gaps. */
final class LogCursor {
  private final CutPosition end;
  private long index;
  private long term;

  LogCursor(GroupBackup checkpoint, CutPosition end) {
    this.end = end;
    index = checkpoint.getIndex();
    term = checkpoint.getTerm();
  }

  /** Returns the next entries in {@code log}, or empty if all are consumed or past the end. */
  Optional<ArchivedEntries> advance(String objectName, GroupEntries log) throws ArchiveException {
    List<CommittedEntry> entries = new ArrayList<>();
    for (Entry entry : log.getEntriesList()) {
      if (entry.getIndex() <= index || index >= end.getIndex()) {
        continue;
      }
      if (entry.getIndex() != index + 1 || entry.getTerm() < term) {
        throw ArchiveException.damaged(
            objectName,
            "entry %d of term %d does not follow entry %d of term %d in group %d"
                .formatted(entry.getIndex(), entry.getTerm(), index, term, end.getGroup()));
      }
      entries.add(decode(objectName, entry));
      index = entry.getIndex();
      term = entry.getTerm();
    }
    if (entries.isEmpty()) {
      return Optional.empty();
    }
    // A recorded state hash is valid only after the last of these entries.
    boolean hashed = log.hasStateHash() && log.getEntriesList().getLast().getIndex() == index;
    return Optional.of(
        new ArchivedEntries(
            end.getGroup(),
            entries,
            hashed ? OptionalLong.of(log.getStateHash()) : OptionalLong.empty()));
  }

  private static CommittedEntry decode(String objectName, Entry entry) throws ArchiveException {
    // Whether clients sent the entry's commands, as opposed to the cluster itself.
    boolean fromClients = false;
    List<byte[]> commands = List.of();
    switch (entry.getKind()) {
      case ENTRY_KIND_COMMAND -> {
        byte[] frame = entry.getPayload().toByteArray();
        try {
          commands = CommandFrame.decode(frame);
        } catch (IllegalArgumentException e) {
          throw ArchiveException.damaged(
              objectName, "entry " + entry.getIndex() + " has no commands");
        }
        fromClients = CommandFrame.isFromClients(frame);
      }
      case ENTRY_KIND_NOOP, ENTRY_KIND_MEMBERSHIP -> {}
      default ->
          throw new ArchiveException(
              ArchiveException.Reason.VERSION,
              objectName + " has a kind of entry that this release does not know");
    }
    return new CommittedEntry(
        entry.getIndex(), entry.getTerm(), entry.getStampMillis(), fromClients, commands);
  }

  void checkAtEnd(String lastObjectName) throws ArchiveException {
    if (index != end.getIndex() || term != end.getTerm()) {
      throw ArchiveException.damaged(
          lastObjectName,
          "the log of group %d ends with entry %d of term %d, not with entry %d of term %d"
              .formatted(end.getGroup(), index, term, end.getIndex(), end.getTerm()));
    }
  }
}
