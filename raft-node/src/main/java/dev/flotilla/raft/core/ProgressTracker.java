package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The progress of every node that a leader sends to: the members of the effective membership and,
 * until that is committed, those of the committed one, so that a removed node learns of its
 * removal.
 *
 * <p>Invariant: ascending by node, without the leader itself; empty unless this replica leads.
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
    TreeSet<Integer> wanted = new TreeSet<>(effective.all());
    wanted.addAll(committed.all());
    wanted.remove(replica.self);
    List<Progress> updated = new ArrayList<>(wanted.size());
    for (int node : wanted) {
      long registered = (effective.contains(node) ? effective : committed).incarnationOf(node);
      Progress known = find(node);
      boolean same = known != null && (registered == 0 || registered == known.incarnation);
      updated.add(known != null && same ? known : fresh(node, registered));
    }
    all = List.copyOf(updated);
  }

  private Progress fresh(int node, long incarnation) {
    Progress progress =
        new Progress(
            node, incarnation, replica.log.lastIndex() + 1, replica.options, replica.nowNanos);
    progress.inflights.setDistance(replica.distances.applyAsLong(node));
    progress.pinnedIndex = replica.log.base().index(); // until it answers, it may lack any entry
    return progress;
  }

  /**
   * Handles a message from an unregistered member. Resets its progress if the incarnation changed.
   */
  void heardUnregistered(int node, long incarnation) {
    Progress known = find(node);
    if (known == null || incarnation == 0 || known.incarnation == incarnation) {
      return;
    }
    if (known.incarnation == 0) {
      known.incarnation = incarnation;
      return;
    }
    List<Progress> updated = new ArrayList<>(all);
    updated.set(updated.indexOf(known), fresh(node, incarnation));
    all = List.copyOf(updated);
  }

  /**
   * Index up to which a node has stored the log. The leader counts only what is on its own disk.
   */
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

  /** When the last round that a node answered was SENT (H4); now for the leader itself. */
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
