package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.LogDiffers;

/**
 * Handles logs that differ despite equal index and term, see {@link LogChain}. One of the two
 * replicas is wrong, but neither can tell which. So a quorum decides:
 *
 * <pre>
 *   follower  refuses the append: its checksum at that index differs
 *   leader    does not count the follower, and logs an error
 *   leader    has committed in its term: a quorum has its log. The follower discards its own
 *   leader    is refused by a quorum: it discards its own log
 * </pre>
 *
 * <p>A leader with a wrong log does no harm until then: it cannot commit in its term, and without
 * that it serves no reads (H1). If no quorum agrees, the group stops.
 */
final class LogComparison {
  private final ReplicaState replica;
  private final ProgressTracker followers;

  /** The term in which this follower refused its leader's log; 0 for none. */
  private long refusedTerm;

  private long refusedIndex;

  LogComparison(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  /** A follower's log differs from its leader's at {@code index}. */
  void refuse(int leader, long index) {
    if (refusedTerm != replica.term()) {
      refusedTerm = replica.term();
      refusedIndex = index;
      replica.out.emit(new Effect.LogDiffers(leader, index));
    }
    replica.out.sendWhenDurable(new LogDiffers(replica.self, leader, replica.term(), index));
  }

  void onMessage(LogDiffers message, long round) {
    Progress progress = followers.find(message.from());
    if (progress != null) {
      onRefusal(progress, message, round);
    } else {
      onVerdict(message);
    }
  }

  /** The leader says that a quorum has its log. */
  private void onVerdict(LogDiffers verdict) {
    // Act only on a mismatch seen locally: one forged message must not destroy the log.
    if (verdict.from() == replica.leader && refusedTerm == replica.term()) {
      replica.out.emit(new Effect.LogDiffersFromQuorum(refusedIndex));
    }
  }

  /** A follower refused this leader's log. */
  private void onRefusal(Progress progress, LogDiffers refusal, long round) {
    long index = refusal.index();
    EntryLog log = replica.log;
    if (index > log.lastIndex()) {
      return;
    }
    if (progress.differsAt == 0) {
      replica.out.emit(new Effect.LogDiffers(progress.node, index));
    }
    progress.differsAt = index;
    progress.matchIndex = 0;
    progress.toProbe(Math.max(index, log.base().index()) + 1);
    progress.pause(round);
    if (replica.committedInTerm()) {
      replica.out.sendNow(new LogDiffers(replica.self, progress.node, replica.term(), index));
    } else if (replica.quorum().holds(this::refusesOlderEntries)) {
      replica.out.emit(new Effect.LogDiffersFromQuorum(index));
    }
  }

  /**
   * Entries of the current term are correct by definition, because only this leader creates them.
   */
  private boolean refusesOlderEntries(int node) {
    Progress progress = followers.find(node);
    long index = progress == null ? 0 : progress.differsAt;
    EntryLog log = replica.log;
    return index != 0
        && index <= log.lastIndex()
        && (index < log.base().index() || log.termAt(index) < replica.term());
  }
}
