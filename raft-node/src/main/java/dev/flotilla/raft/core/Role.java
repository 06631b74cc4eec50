package dev.flotilla.raft.core;

/** A replica's role in its group. */
public enum Role {
  /** Receives entries from a leader, or waits for one. */
  FOLLOWER,
  /** Asks whether it could win an election, before it raises its term (Raft thesis §9.6). */
  PRE_CANDIDATE,
  /** Asks for votes in a new term. */
  CANDIDATE,
  /** The only replica that proposes entries in its term. */
  LEADER,
  /** A non-voting member: receives entries, but never campaigns. */
  LEARNER
}
