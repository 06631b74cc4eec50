package dev.flotilla.backup.archive;

import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.List;
import java.util.OptionalLong;

/**
 * The next entries of one group, ready for its state machine.
 *
 * @param entries at least one
 * @param stateHash that a replica had after the last of them, if it was recorded
 */
public record ArchivedEntries(int group, List<CommittedEntry> entries, OptionalLong stateHash) {}
