package dev.flotilla.raft.fsm;

import java.util.List;

/**
 * A committed entry, as the state machine sees it. Entries without commands (a leader's no-op, a
 * membership) are included: they advance the applied position and the clock.
 *
 * @param stampMillis the leader's wall clock; it may go back between entries, the state machine's
 *     clock may not
 * @param fromClients whether clients sent the commands. Otherwise the entry has the state machine's
 *     own command, see {@link Wake}, which may be privileged
 * @param commands in order
 */
public record CommittedEntry(
    long index, long term, long stampMillis, boolean fromClients, List<byte[]> commands) {

  /** An entry that no client sent. */
  public CommittedEntry(long index, long term, long stampMillis, List<byte[]> commands) {
    this(index, term, stampMillis, false, commands);
  }
}
