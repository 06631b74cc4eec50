package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.LogDiffers;

/**
 * Handles logs whose checksums ({@link LogChain}) differ at the same index and term, which violates
 * Raft's log matching property. One of the two replicas is corrupt, but neither can tell which, so
 * a quorum decides:
 *
 * <ol>
 *   <li>The follower refuses the append.
 *   <li>The leader stops counting the follower towards commits, and logs an error.
 *   <li>If the leader has committed an entry of its term, a quorum shares its log. The leader sends
 *       this verdict, and the follower discards its log.
 *   <li>If a quorum refuses the leader's appends instead, the leader discards its own log.
 * </ol>
 *
 * <p>A leader with a corrupt log does no harm until then: it cannot commit in its term, and
 * therefore serves no reads (hazard H1 in docs/internals/hazards.md). If no quorum agrees, the
 * group stops.
 */
final class LogComparison {
  private final ReplicaState replica;
  private final ProgressTracker followers;

  /** The term in which this follower refused its leader's log, or 0 if there is none. */
  private long refusedTerm;

  private long refusedIndex;

  LogComparison(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  /** Notifies the leader that this follower's log differs at {@code index}. */
  void reportMismatch(int leader, long index) {
    if (refusedTerm != replica.term()) {
      refusedTerm = replica.term();
      refusedIndex = index;
      replica.out.emit(new Effect.LogDiffers(leader, index));
    }
    replica.out.sendWhenDurable(new LogDiffers(replica.self, leader, replica.term(), index));
  }

  void onMessage(LogDiffers message, long heartbeatRound) {
    Progress progress = followers.find(message.from());
    if (progress != null) {
      onRefusal(progress, message, heartbeatRound);
    } else {
      onVerdict(message);
    }
  }

  /** Handles the leader's verdict that a quorum shares its log. */
  private void onVerdict(LogDiffers verdict) {
    // Act only on a mismatch seen locally: one forged message must not destroy the log.
    if (verdict.from() == replica.leader && refusedTerm == replica.term()) {
      replica.out.emit(new Effect.LogDiffersFromQuorum(refusedIndex));
    }
  }

  /** Handles a follower's report that its log differs from this leader's. */
  private void onRefusal(Progress progress, LogDiffers refusal, long heartbeatRound) {
    long index = refusal.index();
    EntryLog log = replica.log;
    if (index > log.lastIndex()) {
      return;
    }
    if (progress.mismatchIndex == 0) {
      replica.out.emit(new Effect.LogDiffers(progress.node, index));
    }
    progress.mismatchIndex = index;
    progress.matchIndex = 0;
    // Resume with an append that follows the mismatch or the log's start, whichever is later. Send
    // it only once the follower has acknowledged a later heartbeat.
    progress.toProbe(Math.max(index, log.base().index()) + 1);
    progress.pause(heartbeatRound);
    if (replica.committedInTerm()) {
      replica.out.sendNow(new LogDiffers(replica.self, progress.node, replica.term(), index));
    } else if (replica.quorum().isSatisfiedBy(this::refusesOlderEntries)) {
      replica.out.emit(new Effect.LogDiffersFromQuorum(index));
    }
  }

  /**
   * Returns whether the node reported a mismatch at an entry of an earlier term. Entries of the
   * current term are correct by definition, because only this leader creates them.
   */
  private boolean refusesOlderEntries(int node) {
    Progress progress = followers.find(node);
    long index = progress == null ? 0 : progress.mismatchIndex;
    EntryLog log = replica.log;
    return index != 0
        && index <= log.lastIndex()
        && (index < log.base().index() || log.termAt(index) < replica.term());
  }
}
