package dev.flotilla.redis.runtime;

import dev.flotilla.redis.resp.Reply;

/** Describes whether a Redis command took effect, and whether its client may retry it. */
public enum CommandOutcome {
  /** The reply is final, even if it is an error. */
  ANSWERED,
  /** The command may or may not take effect. */
  UNKNOWN,
  /** A permanent rejection: the command was not allowed to run, and a retry would not be. */
  REJECTED,
  /**
   * A transient failure: neither the command nor the rest of its pipeline takes effect, so both may
   * be retried.
   */
  REFUSED,
  /** A transient failure like {@link #REFUSED}, caused by an unresponsive Raft group. */
  GROUP_DOWN;

  /** Returns the outcome of a command that was not executed and gets the given reply. */
  public static CommandOutcome ofUnexecuted(Reply reply) {
    return (reply instanceof Reply.Failure ? REJECTED : ANSWERED).unlessTransient(reply);
  }

  /** Returns {@link #REFUSED} if the reply is a transient error, and this outcome otherwise. */
  public CommandOutcome unlessTransient(Reply reply) {
    return EngineErrors.isTransient(reply) ? REFUSED : this;
  }

  public boolean isTransientFailure() {
    return this == REFUSED || this == GROUP_DOWN;
  }
}
