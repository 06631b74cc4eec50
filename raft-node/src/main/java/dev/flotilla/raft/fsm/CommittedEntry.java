package dev.flotilla.raft.fsm;

import java.util.List;

/**
 * A committed entry, as the state machine sees it. Entries without commands (a leader's no-op or a
 * membership change) are included, because they advance the applied position and the state
 * machine's clock, which is the highest timestamp applied so far.
 *
 * @param stampMillis the leader's wall-clock timestamp. Timestamps may decrease between entries,
 *     but the state machine's clock must not
 * @param fromClients whether clients sent the commands. If false, a command is internal and may be
 *     privileged, such as one that the state machine scheduled with a timer ({@link Wake})
 * @param commands the commands, in the order in which to apply them
 */
public record CommittedEntry(
    long index, long term, long stampMillis, boolean fromClients, List<byte[]> commands) {

  /** Creates an entry that no client sent. */
  public CommittedEntry(long index, long term, long stampMillis, List<byte[]> commands) {
    this(index, term, stampMillis, /* fromClients= */ false, commands);
  }
}
