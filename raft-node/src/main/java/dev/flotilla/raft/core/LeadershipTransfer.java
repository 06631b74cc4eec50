package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.TimeoutNow;
import org.jspecify.annotations.Nullable;

/**
 * Transfers leadership to another voter (Raft thesis §3.10): refuses proposals, brings the target's
 * log up to date, tells the target to campaign immediately (TimeoutNow), and waits for the outcome
 * for a limited time (hazard H51 in docs/internals/hazards.md).
 *
 * <p>Once TimeoutNow is sent, another leader may be elected although the followers still hear from
 * this one. ReadIndex reads stay safe, because they need a quorum. Lease reads do not, not even
 * after the transfer timed out: a TimeoutNow that the network delays deposes this leader whenever
 * it arrives. So the leader gives up its lease for the rest of the term (hazard H7).
 */
final class LeadershipTransfer {
  private static final long NO_TERM = 0;

  private final ReplicaState replica;
  private final ProgressTracker followers;

  /** The id of the node that is to take over, or 0 if no transfer is in progress. */
  private int target;

  private long deadlineNanos;

  /** Whether this replica stepped down and knows no next leader. Implies {@code target != 0}. */
  private boolean awaitingLeader;

  private boolean timeoutNowSent;
  private long leaseForfeitedTerm = NO_TERM;

  LeadershipTransfer(ReplicaState replica, ProgressTracker followers) {
    this.replica = replica;
    this.followers = followers;
  }

  boolean isInProgress() {
    return target != 0;
  }

  boolean hasSentTimeoutNow() {
    return timeoutNowSent;
  }

  boolean hasForfeitedLease() {
    return leaseForfeitedTerm == replica.term();
  }

  long deadlineNanos() {
    return target == 0 ? Long.MAX_VALUE : deadlineNanos;
  }

  /**
   * Starts a transfer to the given node, or to the best follower if the id is 0. If a transfer is
   * already in progress, its outcome also serves as the outcome of this request.
   */
  void start(int requested) {
    if (target != 0) {
      return;
    }
    if (!replica.isLeader()) {
      replica.out.emit(new Effect.TransferEnded(0, "not the leader"));
      return;
    }
    if (requested == replica.self) {
      replica.out.emit(new Effect.TransferEnded(requested, "already the leader"));
      return;
    }
    Progress successor = requested == 0 ? bestFollower() : voter(requested);
    if (successor == null) {
      replica.out.emit(
          new Effect.TransferEnded(
              0,
              requested == 0
                  ? "no follower is fit to lead"
                  : "node " + requested + " is no voter"));
      return;
    }
    target = successor.node;
    deadlineNanos = replica.nowNanos + replica.options.transferTimeoutNanos();
    onMatched(successor);
  }

  /**
   * Returns the recently active voter with the longest log, or null if there is none. Followers in
   * state PROBE are included: in a group without writes, no append would end that state.
   */
  @Nullable Progress bestFollower() {
    Progress best = null;
    for (Progress progress : followers.all()) {
      boolean eligible =
          replica.memberships.effective().voters().contains(progress.node)
              && progress.state != Progress.State.SNAPSHOT
              && replica.nowNanos - progress.lastContactNanos
                  < replica.options.electionTimeoutMinNanos();
      if (eligible && (best == null || isBetter(progress, best))) {
        best = progress;
      }
    }
    return best;
  }

  /**
   * Returns whether the first follower has the longer log. A tie goes to the shorter round-trip
   * time, so that leadership stays in the same data centre if possible.
   */
  private boolean isBetter(Progress candidate, Progress other) {
    return candidate.matchIndex != other.matchIndex
        ? candidate.matchIndex > other.matchIndex
        : replica.rttNanos.applyAsLong(candidate.node) < replica.rttNanos.applyAsLong(other.node);
  }

  /** Returns the node's progress if it votes in the effective membership, or else null. */
  private @Nullable Progress voter(int node) {
    return replica.memberships.effective().voters().contains(node) ? followers.find(node) : null;
  }

  /** Checks a follower's match index, and sends TimeoutNow once the target has caught up. */
  void onMatched(Progress progress) {
    if (progress.node == target && !awaitingLeader && !timeoutNowSent) {
      sendIfCaughtUp(progress);
    }
  }

  /** Repeats TimeoutNow, which may have been lost. */
  void onHeartbeat() {
    if (timeoutNowSent) {
      Progress progress = followers.find(target);
      if (progress != null) {
        sendIfCaughtUp(progress);
      }
    }
  }

  private void sendIfCaughtUp(Progress progress) {
    long lastIndex = replica.log.lastIndex();
    if (progress.matchIndex == lastIndex) {
      timeoutNowSent = true;
      sendTimeoutNow(progress);
    }
  }

  void sendTimeoutNow(Progress progress) {
    leaseForfeitedTerm = replica.term();
    // The message need not wait for a disk sync.
    replica.out.sendNow(
        new TimeoutNow(replica.self, progress.node, replica.term(), replica.log.lastIndex()));
  }

  void tick() {
    if (target != 0 && replica.nowNanos >= deadlineNanos) {
      end(0, "timed out");
    }
  }

  void onLeadershipLost() {
    timeoutNowSent = false;
    awaitingLeader = target != 0;
  }

  /** Ends a transfer that was waiting for the next leader, which may be this replica again. */
  void onLeaderKnown(int leader) {
    if (awaitingLeader) {
      end(
          leader == replica.self ? 0 : leader,
          leader == target ? "transferred" : "node " + leader + " was elected");
    }
  }

  private void end(int newLeader, String reason) {
    target = 0;
    awaitingLeader = false;
    timeoutNowSent = false;
    replica.out.emit(new Effect.TransferEnded(newLeader, reason));
  }
}
