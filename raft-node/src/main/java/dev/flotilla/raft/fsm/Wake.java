package dev.flotilla.raft.fsm;

/**
 * A command that the state machine schedules itself, such as an expiry tick. This is the only way
 * for a privileged command to enter the log.
 *
 * @param atMillis propose it once the leader's stamps have reached this time; 0 = as soon as there
 *     is a leader
 * @param command the command to propose; applying it must change {@link StateMachine#wake()}
 */
public record Wake(long atMillis, byte[] command) {}
