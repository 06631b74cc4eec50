package dev.flotilla.control.restart;

import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;

/** Determines from their status reports whether a follower has caught up with its leader. */
public final class ReplicaLag {
  /**
   * The tolerated lag in log entries. Some lag is normal, because writes continue and the two nodes
   * report at different times.
   */
  static final long MAX_LAG = 1_000;

  private ReplicaLag() {}

  /**
   * Returns whether both reports show the follower as caught up. Neither suffices alone: the
   * leader's progress record outlives the follower's process, and a follower does not know the
   * length of the leader's log.
   */
  public static boolean isCaughtUp(int node, ReplicaStatus follower, ReplicaStatus leader) {
    return follower.getLeader() != 0
        && follower.getTerm() == leader.getTerm()
        && leader.getCommitIndex() - follower.getAppliedIndex() <= MAX_LAG
        && leader.getPeersList().stream()
            .anyMatch(peer -> peer.getNode() == node && keepsUp(peer, leader));
  }

  /**
   * Checks the replication state as well as the lag, because a follower that is waiting for a
   * snapshot may lack few entries and still be minutes behind.
   */
  private static boolean keepsUp(PeerProgress peer, ReplicaStatus leader) {
    long lag = leader.getLastIndex() - peer.getMatchIndex();
    return switch (peer.getState()) {
      case "replicate" -> lag <= MAX_LAG;
      case "probe" -> lag <= 0;
      default -> false;
    };
  }
}
