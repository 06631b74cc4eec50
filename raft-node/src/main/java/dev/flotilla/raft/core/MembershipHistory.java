package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The memberships in the log, by index; the latest is the effective one. A membership takes effect
 * when its entry is appended, committed or not (Raft thesis §4.1). So truncating the log restores
 * the membership before it.
 *
 * <p>Invariant: indexes ascend strictly; the first element is the membership effective at the log's
 * base.
 */
final class MembershipHistory {
  /** The number of bytes of the log that are read at a time during startup. */
  private static final long RECOVERY_PAGE_BYTES = 1 << 20;

  private record IndexedMembership(long index, Membership membership) {}

  private final List<IndexedMembership> history = new ArrayList<>();
  private Quorum quorum;

  MembershipHistory(SnapshotMeta base) {
    history.add(new IndexedMembership(base.index(), base.membership()));
    quorum = new Quorum(base.membership());
  }

  /** Recovers the memberships, and the terms and checksums of {@code log}, in one scan. */
  static MembershipHistory recover(LogReader stored, EntryLog log) {
    MembershipHistory memberships = new MembershipHistory(log.base());
    long next = log.base().index() + 1;
    while (next <= log.lastIndex()) {
      for (Entry entry : stored.read(next, log.lastIndex(), RECOVERY_PAGE_BYTES)) {
        if (entry.index() != next) {
          throw new IllegalStateException("log holds entry " + entry.index() + " at " + next);
        }
        log.recover(entry);
        if (entry.kind() == EntryKind.MEMBERSHIP) {
          memberships.append(next, MembershipCodec.decode(entry.payload()));
        }
        next++;
      }
    }
    return memberships;
  }

  Membership effective() {
    return history.getLast().membership();
  }

  /** Returns the effective membership's index, at or before the base if the log has none. */
  long effectiveIndex() {
    return history.getLast().index();
  }

  Quorum quorum() {
    return quorum;
  }

  /** Returns the membership effective at {@code index}, which is not below the base. */
  Membership at(long index) {
    for (int i = history.size() - 1; i > 0; i--) {
      if (history.get(i).index() <= index) {
        return history.get(i).membership();
      }
    }
    return history.getFirst().membership();
  }

  /** Returns the latest membership with the node, from that at {@code index} on, or null. */
  @Nullable Membership lastContaining(int node, long index) {
    for (int i = history.size() - 1; i >= 0; i--) {
      IndexedMembership indexed = history.get(i);
      if (indexed.membership().contains(node)) {
        return indexed.membership();
      }
      if (indexed.index() <= index) {
        return null;
      }
    }
    return null;
  }

  /**
   * Returns the index of the membership effective at {@code commitIndex} if neither it nor a later
   * one contains the node. Returns 0 otherwise, or if that membership is empty.
   */
  long removalIndexOf(int node, long commitIndex) {
    for (int i = history.size() - 1; i >= 0; i--) {
      IndexedMembership indexed = history.get(i);
      if (indexed.membership().contains(node)) {
        return 0;
      }
      if (indexed.index() <= commitIndex) {
        return indexed.membership().isEmpty() ? 0 : indexed.index();
      }
    }
    return 0;
  }

  /** Returns all nodes of the membership effective at {@code index} and of those after it. */
  SortedMap<Integer, Member> membersSince(long index) {
    TreeMap<Integer, Member> members = new TreeMap<>();
    for (int i = history.size() - 1; i >= 0; i--) {
      Membership membership = history.get(i).membership();
      for (int node : membership.all()) {
        members.putIfAbsent(node, membership.member(node));
      }
      if (history.get(i).index() <= index) {
        break;
      }
    }
    return members;
  }

  /**
   * Returns whether this incarnation of the node is a voter in the last committed membership, or in
   * a later one (in its new half, if that membership is joint). Only such a replica may start an
   * election; see {@link ReplicaState#mayCampaign}.
   */
  boolean mayCampaign(int node, ReplicaIdentity identity, long commitIndex) {
    boolean latest = true;
    for (int i = history.size() - 1; i >= 0; i--) {
      IndexedMembership indexed = history.get(i);
      boolean committed = indexed.index() <= commitIndex;
      if (indexed.membership().contains(node)) {
        boolean sameReplica = refersTo(indexed.membership(), node, identity);
        if (latest && !sameReplica) {
          return false;
        }
        latest = false;
        if (sameReplica
            && (committed
                ? indexed.membership().isVoter(node)
                : indexed.membership().voters().contains(node))) {
          return true;
        }
      }
      if (committed) {
        return false;
      }
    }
    return false;
  }

  /**
   * Returns whether the membership refers to this incarnation of the node. If no incarnation is
   * registered for the node, two conditions must hold: none is registered for any other node either
   * (the membership is not "initialised"), and the replica does not replace one that lost its data.
   */
  private static boolean refersTo(Membership membership, int node, ReplicaIdentity identity) {
    long registered = membership.incarnationOf(node);
    return registered == 0
        ? !membership.isInitialised() && !identity.replacement()
        : registered == identity.incarnation();
  }

  void append(long index, Membership membership) {
    if (index <= effectiveIndex()) {
      throw new IllegalStateException(
          "membership at " + index + " after one at " + effectiveIndex());
    }
    history.add(new IndexedMembership(index, membership));
    quorum = new Quorum(membership);
  }

  void truncateFrom(long index) {
    boolean changed = false;
    while (history.size() > 1 && history.getLast().index() >= index) {
      history.removeLast();
      changed = true;
    }
    if (changed) {
      quorum = new Quorum(effective());
    }
  }

  /**
   * Drops the memberships that were superseded at or before {@code index}, the log's new base. The
   * membership effective there keeps its original index.
   */
  void compactTo(long index) {
    while (history.size() > 1 && history.get(1).index() <= index) {
      history.removeFirst();
    }
  }

  /** Replaces all memberships, even newer ones, with that of a snapshot (hazard H40). */
  void resetTo(SnapshotMeta base) {
    history.clear();
    history.add(new IndexedMembership(base.index(), base.membership()));
    quorum = new Quorum(base.membership());
  }
}
