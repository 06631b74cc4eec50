package dev.flotilla.raft.core;

import java.util.TreeMap;

/**
 * Detects and reports messages whose sender is not the registered incarnation of its node (hazard
 * H50 in docs/internals/hazards.md). Any other incarnation is called stale or unknown.
 */
final class StaleReplicaFilter {
  private final ReplicaState replica;
  private final ProgressTracker followers;

  private record Report(long incarnation, long atNanos) {}

  /** The last incarnation reported for each node. */
  private final TreeMap<Integer, Report> reported = new TreeMap<>();

  /** The number of messages from other incarnations since startup. */
  private long ignoredCount;

  StaleReplicaFilter(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  /** Returns whether the sender is accepted as the member that it claims to be. */
  boolean admits(int node, long incarnation) {
    Progress progress = followers.find(node);
    if (!replica.acceptsIncarnation(node, incarnation)) {
      if (progress != null) {
        progress.recordUnknownReplica(incarnation, replica.nowNanos);
      }
      ignoredCount++;
      report(node, incarnation);
      return false;
    }
    if (progress != null) {
      progress.clearUnknownReplica();
      if (replica.memberships.effective().incarnationOf(node) == 0) {
        followers.onUnregisteredMessage(node, incarnation);
      }
    }
    return true;
  }

  long ignoredCount() {
    return ignoredCount;
  }

  /** Reports an incarnation once, and alternating ones at most once per election timeout. */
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
      replica.out.emit(new Effect.UnknownPeerSeen(node, registered, incarnation));
    }
  }
}
