package dev.flotilla.redis.runtime;

import dev.flotilla.redis.resp.Reply;

/** Whether a command has taken effect, and whether its client may send it again. */
public enum CommandOutcome {
  /** The reply is final, even if it is an error. */
  ANSWERED,
  /** The command may or may not take effect. */
  UNKNOWN,
  /** The command was not allowed to run, and a retry would not be either. */
  REJECTED,
  /** Neither the command nor the rest of its pipeline takes effect, so both may be sent again. */
  REFUSED,
  /** Like {@link #REFUSED}, because a group does not answer. */
  GROUP_DOWN;

  /** The outcome of a command that gets this reply instead of running. */
  public static CommandOutcome insteadOfRunning(Reply reply) {
    return (reply instanceof Reply.Failure ? REJECTED : ANSWERED).unlessTransient(reply);
  }

  public CommandOutcome unlessTransient(Reply reply) {
    return EngineErrors.isTransient(reply) ? REFUSED : this;
  }

  public boolean isRefusal() {
    return this == REFUSED || this == GROUP_DOWN;
  }
}
