package dev.flotilla.raft.fsm;

/**
 * The position of the last log entry that a state machine has applied. Index and term are 0 before
 * the first entry.
 */
public record AppliedPosition(long index, long term) {
  public static final AppliedPosition NONE = new AppliedPosition(0, 0);
}
