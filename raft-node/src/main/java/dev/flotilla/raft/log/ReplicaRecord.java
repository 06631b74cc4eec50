package dev.flotilla.raft.log;

import dev.flotilla.raft.core.HardState;

/**
 * The persistent state of a replica that must survive the loss of its log.
 *
 * @param incarnation the replica's random identity, never 0, which reveals data loss (hazard H50)
 * @param rejoining whether the incarnation is new after data loss. The replica neither votes nor
 *     campaigns until the group's membership records the new incarnation
 */
public record ReplicaRecord(long incarnation, boolean rejoining, HardState hardState) {
  public ReplicaRecord {
    if (incarnation == 0) {
      throw new IllegalArgumentException("incarnation 0 means none");
    }
  }
}
