package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the replication {@link Progress} of every node that a leader sends to. These are the
 * members of the effective membership and, until that is committed, the members of the committed
 * one, so that a removed node learns of its removal.
 *
 * <p>Invariant: the list is sorted by node id, excludes the leader, and is empty unless this
 * replica is the leader.
 */
final class ProgressTracker {
  private final ReplicaState replica;
  private List<Progress> all = List.of();

  ProgressTracker(ReplicaState replica) {
    this.replica = replica;
  }

  List<Progress> all() {
    return all;
  }

  @Nullable Progress find(int node) {
    for (Progress progress : all) {
      if (progress.node == node) {
        return progress;
      }
    }
    return null;
  }

  void start() {
    all = List.of();
    update();
  }

  void stop() {
    all = List.of();
  }

  /** Adapts to a changed effective or committed membership. */
  void update() {
    Membership effective = replica.memberships.effective();
    Membership committed = replica.memberships.at(replica.commitment.index());
    TreeSet<Integer> nodes = new TreeSet<>(effective.all());
    nodes.addAll(committed.all());
    nodes.remove(replica.self);
    List<Progress> updated = new ArrayList<>(nodes.size());
    for (int node : nodes) {
      long registered = (effective.contains(node) ? effective : committed).incarnationOf(node);
      Progress existing = find(node);
      boolean sameIncarnation =
          existing != null && (registered == 0 || registered == existing.incarnation);
      updated.add(existing != null && sameIncarnation ? existing : newProgress(node, registered));
    }
    all = List.copyOf(updated);
  }

  private Progress newProgress(int node, long incarnation) {
    Progress progress =
        new Progress(
            node, incarnation, replica.log.lastIndex() + 1, replica.options, replica.nowNanos);
    progress.inflights.setRoundTrip(replica.rttNanos.applyAsLong(node));
    // Retain the whole log at first, because the follower has not yet reported its entries.
    progress.pinnedIndex = replica.log.base().index();
    return progress;
  }

  /**
   * Handles a message from a member for which the membership has not registered an incarnation yet.
   * Resets the member's progress if the incarnation changed.
   */
  void onUnregisteredMessage(int node, long incarnation) {
    Progress existing = find(node);
    if (existing == null || incarnation == 0 || existing.incarnation == incarnation) {
      return;
    }
    if (existing.incarnation == 0) {
      existing.incarnation = incarnation;
      return;
    }
    List<Progress> updated = new ArrayList<>(all);
    updated.set(updated.indexOf(existing), newProgress(node, incarnation));
    all = List.copyOf(updated);
  }

  /** Returns the index up to which a node has stored the log. The leader counts only its disk. */
  long matchIndexOf(int node) {
    if (node == replica.self) {
      return replica.log.durableIndex();
    }
    Progress progress = find(node);
    return progress == null ? 0 : progress.matchIndex;
  }

  long ackedRoundOf(int node) {
    if (node == replica.self) {
      return Long.MAX_VALUE;
    }
    Progress progress = find(node);
    return progress == null ? 0 : progress.ackedRound;
  }

  /**
   * Returns when the last round that a node acknowledged was <em>sent</em>, or the current time for
   * the leader itself. The leader's lease counts from this time. Counted from the reply's arrival,
   * it could outlast the follower's election timeout (hazard H4).
   */
  long ackedRoundSentOf(int node) {
    if (node == replica.self) {
      return replica.nowNanos;
    }
    Progress progress = find(node);
    return progress == null ? Progress.NEVER : progress.ackedRoundSentNanos;
  }

  long lastContactOf(int node) {
    if (node == replica.self) {
      return replica.nowNanos;
    }
    Progress progress = find(node);
    return progress == null ? Progress.NEVER : progress.lastContactNanos;
  }
}
