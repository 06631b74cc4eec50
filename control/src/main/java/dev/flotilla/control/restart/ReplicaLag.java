package dev.flotilla.control.restart;

import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;

/** Whether a follower has caught up with its leader. Pure. */
public final class ReplicaLag {
  /** In entries. Not 0, because writes continue, and two nodes answer at different moments. */
  static final long MAX_LAG = 1_000;

  private ReplicaLag() {}

  /**
   * Both must agree: the leader's record outlives the follower's process, and a follower does not
   * know how long the leader's log is.
   *
   * @param node the follower's
   */
  public static boolean isCaughtUp(int node, ReplicaStatus follower, ReplicaStatus leader) {
    return follower.getLeader() != 0
        && follower.getTerm() == leader.getTerm()
        && leader.getCommitIndex() - follower.getAppliedIndex() <= MAX_LAG
        && leader.getPeersList().stream()
            .anyMatch(peer -> peer.getNode() == node && keepsUp(peer, leader));
  }

  /** A follower that waits for a snapshot may lack few entries and yet be minutes behind. */
  private static boolean keepsUp(PeerProgress peer, ReplicaStatus leader) {
    long lag = leader.getLastIndex() - peer.getMatchIndex();
    return switch (peer.getState()) {
      case "replicate" -> lag <= MAX_LAG;
      case "probe" -> lag <= 0;
      default -> false;
    };
  }
}
