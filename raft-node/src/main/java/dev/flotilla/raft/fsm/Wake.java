package dev.flotilla.raft.fsm;

/**
 * A timer of a state machine: a command that it schedules for the leader to propose, such as one
 * that removes expired keys. The command may perform operations that the state machine denies to
 * clients.
 *
 * @param atMillis the time, on the clock with which the leader timestamps entries, from which the
 *     command is due, or 0 to propose it as soon as there is a leader
 * @param command the command to propose; applying it must change {@link StateMachine#wake()}
 */
public record Wake(long atMillis, byte[] command) {}
