package dev.flotilla.raft.fsm;

/** The index and term of a state machine's last applied entry, both 0 before the first. */
public record AppliedPosition(long index, long term) {
  public static final AppliedPosition NONE = new AppliedPosition(0, 0);
}
