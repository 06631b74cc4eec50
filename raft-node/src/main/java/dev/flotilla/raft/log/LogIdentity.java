package dev.flotilla.raft.log;

import dev.flotilla.proto.level.Levels;

/**
 * The owner of a log, stored in every segment. So a segment of another node, or one from before
 * this node's disk was replaced, is never taken for ours (H50).
 *
 * @param format of the node's folder; decides the version of new segments
 */
public record LogIdentity(int node, long incarnation, int format) {
  /** The owner of a log that release 0.1 can read too. */
  public LogIdentity(int node, long incarnation) {
    this(node, incarnation, Levels.V0_1);
  }
}
