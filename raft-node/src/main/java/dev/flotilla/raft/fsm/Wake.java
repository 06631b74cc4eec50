package dev.flotilla.raft.fsm;

import dev.flotilla.common.task.BackgroundKind;
import org.jspecify.annotations.Nullable;

/**
 * A timer of a state machine: a command that it schedules for the leader to propose, such as one
 * that removes expired keys. The command may perform operations that the state machine denies to
 * clients.
 *
 * @param atMillis the time, on the clock with which the leader timestamps entries, from which the
 *     command is due, or 0 to propose it as soon as there is a leader
 * @param command the command to propose; applying it must change {@link StateMachine#wake()}
 * @param background the kind of work if the leader may hold the command back, or else null
 */
public record Wake(long atMillis, byte[] command, @Nullable BackgroundKind background) {
  public Wake(long atMillis, byte[] command) {
    this(atMillis, command, null);
  }
}
