package dev.flotilla.raft.apply;

import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.request.CommandFrame;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts a page (a batch of consecutive log entries) to the form that a state machine takes, and
 * checks that the state machine has applied all of it.
 */
public final class EntryPages {
  private EntryPages() {}

  public static List<CommittedEntry> toCommittedEntries(List<Entry> entries) {
    List<CommittedEntry> committed = new ArrayList<>(entries.size());
    for (Entry entry : entries) {
      boolean command = entry.kind() == EntryKind.COMMAND;
      List<byte[]> commands = command ? CommandFrame.decode(entry.payload()) : List.of();
      committed.add(
          new CommittedEntry(
              entry.index(),
              entry.term(),
              entry.stampMillis(),
              // A state machine accepts some commands, such as migration steps, only from nodes.
              command && CommandFrame.isFromClients(entry.payload()),
              commands));
    }
    return committed;
  }

  static void checkApplied(
      StateMachineHandle handle, List<Entry> entries, List<List<byte[]>> results) {
    AppliedPosition applied = handle.machine.applied();
    Entry last = entries.getLast();
    if (applied.index() != last.index() || applied.term() != last.term()) {
      throw new IllegalStateException(
          "state machine is at " + applied + " after entry " + last.index());
    }
    if (results.size() != entries.size()) {
      throw new IllegalStateException(
          results.size() + " results for " + entries.size() + " entries");
    }
  }
}
