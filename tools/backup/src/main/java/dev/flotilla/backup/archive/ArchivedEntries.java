package dev.flotilla.backup.archive;

import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.List;
import java.util.OptionalLong;

/**
 * Consecutive archived log entries of one group, at least one, decoded for its state machine.
 * {@code stateHash} is the hash of a replica's state after the last entry, if it was recorded.
 */
public record ArchivedEntries(int group, List<CommittedEntry> entries, OptionalLong stateHash) {}
