package dev.flotilla.raft.core;

import java.util.TreeMap;

/** Detects and reports messages from other replicas of a node than the registered one (H50). */
final class StaleReplicaFilter {
  private final ReplicaState replica;
  private final ProgressTracker followers;

  private record Report(long incarnation, long atNanos) {}

  /** The last replica reported per node. */
  private final TreeMap<Integer, Report> reported = new TreeMap<>();

  /** Messages of other replicas since start. */
  private long ignored;

  StaleReplicaFilter(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  /** Whether the sender is accepted as the member that it claims to be. */
  boolean admits(int node, long incarnation) {
    Progress progress = followers.find(node);
    if (!replica.acceptsIncarnation(node, incarnation)) {
      if (progress != null) {
        progress.heardUnknownReplica(incarnation, replica.nowNanos);
      }
      ignored++;
      report(node, incarnation);
      return false;
    }
    if (progress != null) {
      progress.clearUnknownReplica();
      if (replica.memberships.effective().incarnationOf(node) == 0) {
        followers.heardUnregistered(node, incarnation);
      }
    }
    return true;
  }

  long ignored() {
    return ignored;
  }

  /** Reports a replica once; if two alternate, one per election timeout. */
  private void report(int node, long incarnation) {
    Report before = reported.get(node);
    boolean due =
        before == null
            || (before.incarnation() != incarnation
                && replica.nowNanos - before.atNanos()
                    >= replica.options.electionTimeoutMaxNanos());
    if (due) {
      reported.put(node, new Report(incarnation, replica.nowNanos));
      Membership membership = replica.memberships.lastContaining(node, replica.commitment.index());
      long registered = membership == null ? 0 : membership.incarnationOf(node);
      replica.out.emit(new Effect.UnknownPeerHeard(node, registered, incarnation));
    }
  }
}
