package dev.flotilla.raft.log;

import java.io.IOException;

/**
 * Thrown when both on-disk copies of a replica's identity, term and vote are unusable. The replica
 * could vote twice and must not start.
 */
public final class ReplicaDamagedException extends IOException {
  private static final long serialVersionUID = 1L;

  public ReplicaDamagedException(String message) {
    super(message);
  }
}
