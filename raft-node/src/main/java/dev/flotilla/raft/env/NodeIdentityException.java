package dev.flotilla.raft.env;

import java.io.IOException;

/** The folder belongs to another node, or its owner is unknown: it must not be used (H50). */
public final class NodeIdentityException extends IOException {
  private static final long serialVersionUID = 1L;

  public enum Problem {
    /** The file is damaged or missing. */
    DAMAGE,
    /** The folder is intact, and another node's or cluster's. */
    OWNER,
    /** The folder is intact, and another version's. */
    FORMAT
  }

  private final Problem problem;

  public NodeIdentityException(String message) {
    this(Problem.DAMAGE, message);
  }

  NodeIdentityException(Problem problem, String message) {
    super(message);
    this.problem = problem;
  }

  public Problem problem() {
    return problem;
  }
}
