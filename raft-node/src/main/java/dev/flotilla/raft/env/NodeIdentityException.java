package dev.flotilla.raft.env;

import java.io.IOException;

/**
 * Thrown when a data directory must not be used, because it belongs to another node, its owner is
 * unknown (hazard H50 in docs/internals/hazards.md), or its format is unsupported.
 */
public final class NodeIdentityException extends IOException {
  private static final long serialVersionUID = 1L;

  public enum Problem {
    /** The directory's {@code IDENTITY} file is damaged or missing. */
    DAMAGE,
    /** The directory is intact, but belongs to another node or cluster. */
    OWNER,
    /** The directory is intact, but has the format of another release. */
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
