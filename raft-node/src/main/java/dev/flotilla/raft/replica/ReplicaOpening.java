package dev.flotilla.raft.replica;

import java.io.IOException;

/**
 * Opens one replica while its node runs, in two steps, so that the slow one delays no heartbeat
 * (H26). A step that throws has closed everything.
 */
public interface ReplicaOpening {
  /** Opens or creates the folder and the state machine. On any thread; does not use the log. */
  void prepare() throws IOException;

  /** Opens or creates the group's log, which the next sync makes durable. On the loop's thread. */
  RecoveredReplica finish() throws IOException;

  /** Closes what was prepared, because the node stops. */
  void abandon(Exception cause);
}
