package dev.flotilla.raft.fsm;

/**
 * A replicated state machine whose state fits in memory and is saved as a whole. Replicas that
 * apply the same commands must have the same state, so an implementation must not depend on a
 * clock, randomness or the iteration order of a hash table.
 *
 * <p>All calls for one replica come from one thread. An invalid command or query gets an error
 * result; an exception stops the replica.
 */
public interface SimpleStateMachine {

  /** Changes the state; returns the result for the client that proposed the command. */
  byte[] apply(byte[] command);

  /** Answers a query without changing the state. */
  byte[] query(byte[] query);

  /** Returns the whole state. Called when the log is compacted and for snapshots. */
  byte[] save();

  /** Replaces the state by a saved one. */
  void load(byte[] saved);
}
