package dev.flotilla.raft.replica;

import java.io.IOException;

/**
 * Opens one replica while its node runs, in two steps, so that the slow step does not block the
 * node's event loop and delay heartbeats (hazard H26 in docs/internals/hazards.md). A step that
 * throws has closed everything.
 */
public interface ReplicaOpening {
  /** Opens or creates the directory and the state machine, but not the log, on any thread. */
  void prepare() throws IOException;

  /** Opens or creates the group's log, on the event loop. The next sync makes it durable. */
  RecoveredReplica finish() throws IOException;

  /** Closes what was prepared, because the node stops. */
  void abandon(Exception cause);
}
