package dev.flotilla.raft.log;

import dev.flotilla.proto.level.Levels;

/**
 * The owner of a write-ahead log. Every segment records it, so that a segment of another node, or
 * one from before this node's disk was replaced, is detected (hazard H50).
 *
 * @param incarnation the random id of the node's data directory
 * @param format the data directory's format, which determines the version of new segments
 */
public record LogIdentity(int node, long incarnation, int format) {
  /** Creates the identity of a log that release 0.1 can also read. */
  public LogIdentity(int node, long incarnation) {
    this(node, incarnation, Levels.V0_1);
  }
}
