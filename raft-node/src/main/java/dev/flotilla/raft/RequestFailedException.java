package dev.flotilla.raft;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;

/** Signals that a command or query failed without a result from the state machine. */
public final class RequestFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode error;
  private final boolean maybeApplied;
  private final int leader;

  public RequestFailedException(Reply reply) {
    super(reply.getError() + ": " + reply.getMessage());
    this.error = reply.getError();
    this.maybeApplied = reply.getOutcome() == Outcome.OUTCOME_UNKNOWN;
    this.leader = reply.getLeader().getNode();
  }

  public ErrorCode error() {
    return error;
  }

  /**
   * Returns true if the command may have taken effect or may still do so, and false if it had no
   * effect and never will.
   */
  public boolean maybeApplied() {
    return maybeApplied;
  }

  /** Returns the node id of the group's leader, or 0 if the node does not know it. */
  public int leader() {
    return leader;
  }
}
