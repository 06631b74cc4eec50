package dev.flotilla.raft.log;

import java.io.IOException;

/**
 * Thrown when a segment of the write-ahead log was written by another node, by this node before it
 * lost its disk (hazard H50 in docs/internals/hazards.md), or in another format version.
 */
public final class ForeignLogException extends IOException {
  private static final long serialVersionUID = 1L;

  public ForeignLogException(String message) {
    super(message);
  }
}
