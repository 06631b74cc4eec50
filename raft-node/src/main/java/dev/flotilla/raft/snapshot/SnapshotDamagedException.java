package dev.flotilla.raft.snapshot;

import java.io.IOException;

/** Thrown when a snapshot's manifest is invalid, or its files do not match the manifest. */
public final class SnapshotDamagedException extends IOException {
  private static final long serialVersionUID = 1L;

  public SnapshotDamagedException(String message) {
    super(message);
  }
}
