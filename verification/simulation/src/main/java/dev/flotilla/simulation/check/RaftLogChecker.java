package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.replica.ReplicaView;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the logs of one group's replicas for the safety properties in figure 3.2 of Ongaro's Raft
 * thesis, including leader append-only, log matching and leader completeness. Committed entries
 * must stay committed. A log's base is its last compacted position. A membership is settled if it
 * is committed and not joint. Coverage marks count the situations that a simulation run has
 * reached. References such as H45 are to docs/internals/hazards.md.
 */
final class RaftLogChecker {
  /**
   * The number of calls of {@link #check} for which a leader may stay leader after its removal from
   * the group. A leader that learned of its committed removal from a snapshot steps down only after
   * the next commit.
   */
  private static final int MAX_CHECKS_AFTER_REMOVAL = 20;

  private record LogId(long index, long term) {}

  /** The hash of an entry, and the term of the one before it. */
  private record Content(long hash, long previousTerm) {}

  /** A shadow copy of a replica's log and state since its last start, as of the last check. */
  private static final class Shadow {
    final List<Long> terms = new ArrayList<>();
    long baseIndex;
    long baseTerm;
    long commit;
    long applied;
    long term;
    Role role = Role.FOLLOWER;
    CoreStatus status;

    /** The index of the newest membership, as of the last check. */
    long membershipIndex;

    /** Consecutive checks in which the replica was leader despite its committed removal. */
    int checksAfterRemoval;

    Shadow(CoreStatus status) {
      this.status = status;
      membershipIndex = status.membershipIndex();
      baseIndex = status.base().index();
      baseTerm = status.base().term();
      commit = baseIndex;
    }

    long lastIndex() {
      return baseIndex + terms.size();
    }

    /** Returns the term at an index between the base and the last index, inclusive. */
    long termAt(long index) {
      return index == baseIndex ? baseTerm : terms.get((int) (index - baseIndex) - 1);
    }

    /** Returns whether the log contains the entry or has compacted it. */
    boolean contains(long index, long term) {
      return index <= baseIndex || (index <= lastIndex() && termAt(index) == term);
    }

    boolean hasCommittedInItsTerm() {
      return termAt(Math.max(status.commitIndex(), baseIndex)) == status.term();
    }

    void truncateAfter(long index) {
      terms.subList((int) (index - baseIndex), terms.size()).clear();
    }

    void resetToSnapshot(long index, long term) {
      terms.clear();
      baseIndex = index;
      baseTerm = term;
    }

    void moveBase(long index, long term) {
      terms.subList(0, (int) (index - baseIndex)).clear();
      baseIndex = index;
      baseTerm = term;
    }
  }

  private final int group;
  private final CoverageMarks marks;
  private final IntToLongFunction nanoTimeOfNode;
  private final Map<LogId, Content> entries = new HashMap<>();
  private final Map<Long, Integer> leaders = new HashMap<>();
  private final TreeMap<Integer, Shadow> shadows = new TreeMap<>();

  private final Map<LogId, Membership> memberships = new HashMap<>();

  /** The committed memberships by index. */
  private final TreeMap<Long, Membership> committedMemberships = new TreeMap<>();

  /**
   * Indexes at which a damaged log was repaired by resetting it to its state machine's applied
   * index. The membership at such an index was lost with the log.
   */
  private final TreeSet<Long> repairedBases = new TreeSet<>();

  /** The terms of the committed entries, starting with log index 1. */
  private final List<Long> committed = new ArrayList<>();

  /** The voters that committed each entry, by index. */
  private final Map<Long, Committers> committers = new HashMap<>();

  /**
   * The voters whose majority committed an entry.
   *
   * @param outgoing the old voters of a joint membership, or an empty set
   */
  record Committers(Set<Integer> voters, Set<Integer> outgoing) {
    /**
     * Derives the voters from the leader's membership as observed after the commit. If that
     * membership is joint and uncommitted, the leader may have appended it only after the commit,
     * so only its outgoing voters are certain to have taken part.
     */
    static Committers of(CoreStatus status) {
      Membership membership = status.membership();
      boolean later = membership.isJoint() && status.membershipIndex() > status.commitIndex();
      return later
          ? new Committers(membership.outgoingVoters(), Set.of())
          : new Committers(membership.voters(), membership.outgoingVoters());
    }
  }

  RaftLogChecker(int group, CoverageMarks marks, IntToLongFunction nanoTimeOfNode) {
    this.group = group;
    this.marks = marks;
    this.nanoTimeOfNode = nanoTimeOfNode;
  }

  long committedIndex() {
    return committed.size();
  }

  /** Returns whether the entry with this index and term is known to be committed. */
  boolean isCommitted(long index, long term) {
    return index >= 1 && index <= committed.size() && committedTerm(index) == term;
  }

  long committedTerm(long index) {
    return committed.get((int) index - 1);
  }

  /** Returns the voters that committed an entry, or null if they are unknown. */
  @Nullable Committers committersOf(long index) {
    return committers.get(index);
  }

  /** Returns the newest membership that is known to be committed. */
  Membership newestMembership() {
    return committedMemberships.isEmpty()
        ? Membership.EMPTY
        : committedMemberships.lastEntry().getValue();
  }

  boolean leads(int node) {
    Shadow shadow = shadows.get(node);
    return shadow != null && shadow.role == Role.LEADER;
  }

  /** Drops the copy of a stopped replica's log, because a restart may lose volatile state. */
  void forget(int node) {
    shadows.remove(node);
  }

  /**
   * Checks that each term has only one leader, ever. Call this for each node that is a leader or
   * sends messages as one.
   */
  void leads(int node, long term) {
    Integer known = leaders.putIfAbsent(term, node);
    if (known != null && known != node) {
      throw new Violation(
          "one leader per term",
          "g%d: n%d and n%d both lead term %d".formatted(group, known, node, term));
    }
  }

  void check(int node, ReplicaView view, LongConsumer onTruncatedAfter) {
    CoreStatus status = view.status();
    Shadow shadow = shadows.get(node);
    if (shadow == null) {
      shadow = new Shadow(status);
      shadows.put(node, shadow);
      if (status.base().index() == 0
          && status.membershipIndex() == 0
          && !status.membership().isEmpty()) {
        committedMemberships.putIfAbsent(0L, status.membership());
      }
      if (status.base().index() > 0 && status.base().membership().isEmpty()) {
        repairedBases.add(status.base().index());
      }
    }
    shadow.status = status;
    checkLog(node, view, shadow, onTruncatedAfter);
    long committedBefore = committed.size();
    checkCommit(node, status, shadow);
    if (committed.size() > committedBefore) {
      checkElectionRestriction();
      checkLeases(node, status.term());
    }
    if (status.term() < shadow.term) {
      throw new Violation(
          "terms never go back", at(node) + "from " + shadow.term + " to " + status.term());
    }
    checkRole(node, status, shadow);
    checkMembership(node, status, shadow);
    checkRemovedLeader(node, status, shadow);
    shadow.term = status.term();
    shadow.role = status.role();
  }

  /**
   * Checks that a leader changes members one change at a time, and only after an entry of its term
   * is committed (H45).
   */
  private void checkMembership(int node, CoreStatus status, Shadow shadow) {
    long index = status.membershipIndex();
    boolean changed =
        index > shadow.membershipIndex
            && status.role() == Role.LEADER
            && index > status.base().index()
            && shadow.termAt(index) == status.term();
    boolean settled =
        shadow.membershipIndex <= status.commitIndex() && shadow.hasCommittedInItsTerm();
    if (changed && !settled) {
      throw new Violation(
          "one change of members at a time",
          at(node)
              + "leads term %d with a change at %d, another at %d, commit %d"
                  .formatted(status.term(), index, shadow.membershipIndex, status.commitIndex()));
    }
    shadow.membershipIndex = index;
  }

  /**
   * Checks that a leader that is no longer a voter steps down once that membership is committed
   * (thesis 4.2.2).
   */
  private void checkRemovedLeader(int node, CoreStatus status, Shadow shadow) {
    boolean removedLeader =
        status.role() == Role.LEADER
            && status.membershipSettled()
            && !status.membership().isVoter(node)
            && shadow.hasCommittedInItsTerm();
    shadow.checksAfterRemoval = removedLeader ? shadow.checksAfterRemoval + 1 : 0;
    if (shadow.checksAfterRemoval > MAX_CHECKS_AFTER_REMOVAL) {
      throw new Violation(
          "a removed leader goes",
          at(node)
              + "leads term %d and is no voter of %s, committed at %d"
                  .formatted(status.term(), status.membership(), status.membershipIndex()));
    }
  }

  private void checkLog(int node, ReplicaView view, Shadow shadow, LongConsumer onTruncatedAfter) {
    CoreStatus status = view.status();
    long base = status.base().index();
    if (base < shadow.baseIndex) {
      throw new Violation(
          "a log's base never goes back", at(node) + shadow.baseIndex + " to " + base);
    }
    if (base > shadow.baseIndex) {
      boolean installed = base > shadow.lastIndex() || shadow.termAt(base) != status.base().term();
      if (installed) {
        marks.hit(CoverageMark.SNAPSHOT_INSTALLED);
        marks.hitIf(shadow.lastIndex() > base, CoverageMark.SNAPSHOT_INSTALLED_OVER_LONGER_LOG);
        shadow.resetToSnapshot(base, status.base().term());
        checkMembershipOfSnapshot(node, status);
        shadow.commit = Math.max(shadow.commit, base);
      } else {
        marks.hit(CoverageMark.LOG_COMPACTED);
        shadow.moveBase(base, status.base().term());
      }
      checkCommitted(node, base, status.base().term());
    }
    long last = status.lastIndex();
    if (last == shadow.lastIndex() && status.lastTerm() == shadow.termAt(last)) {
      return;
    }
    long commonIndex = Math.min(last, shadow.lastIndex());
    while (commonIndex > base && term(view, commonIndex) != shadow.termAt(commonIndex)) {
      commonIndex--;
    }
    if (commonIndex < shadow.lastIndex()) {
      if (last == commonIndex) {
        throw new Violation(
            "entries give way to others only",
            at(node) + "lost " + (commonIndex + 1) + " to " + shadow.lastIndex() + " of its log");
      }
      checkTruncation(node, status, shadow, commonIndex);
      onTruncatedAfter.accept(commonIndex);
    }
    if (commonIndex < last) {
      add(node, shadow, view.log().entries(commonIndex + 1, last));
    }
  }

  private static long term(ReplicaView view, long index) {
    return view.log().entries(index, index).getFirst().term();
  }

  private void checkTruncation(int node, CoreStatus status, Shadow shadow, long commonIndex) {
    if (shadow.commit > commonIndex) {
      throw new Violation(
          "committed entries stay",
          at(node) + "lost entries after " + commonIndex + ", committed " + shadow.commit);
    }
    if (shadow.role == Role.LEADER && shadow.term == status.term()) {
      throw new Violation(
          "leaders only append", at(node) + "truncated after " + commonIndex + " in its own term");
    }
    marks.hit(CoverageMark.CONFLICT_TRUNCATED);
    marks.hitIf(shadow.lastIndex() - commonIndex > 5, CoverageMark.LONG_TAIL_TRUNCATED);
    shadow.truncateAfter(commonIndex);
  }

  private void add(int node, Shadow shadow, List<Entry> added) {
    for (Entry entry : added) {
      if (entry.index() != shadow.lastIndex() + 1) {
        throw new Violation("logs have no gaps", at(node) + "at " + entry.index());
      }
      long previousTerm = shadow.termAt(shadow.lastIndex());
      Content content = new Content(hash(entry), previousTerm);
      Content known = entries.putIfAbsent(new LogId(entry.index(), entry.term()), content);
      if (known != null && !known.equals(content)) {
        throw new Violation(
            "log matching",
            at(node)
                + "entry %d of term %d is not what another replica has there"
                    .formatted(entry.index(), entry.term()));
      }
      if (entry.term() < previousTerm) {
        throw new Violation("terms in a log never go back", at(node) + "at " + entry.index());
      }
      shadow.terms.add(entry.term());
      if (entry.kind() == EntryKind.MEMBERSHIP) {
        memberships.put(
            new LogId(entry.index(), entry.term()), MembershipCodec.decode(entry.payload()));
      }
    }
  }

  private static long hash(Entry entry) {
    return ((long) Arrays.hashCode(entry.payload()) * 31 + entry.stampMillis()) * 31
        + entry.kind().ordinal();
  }

  private void checkCommit(int node, CoreStatus status, Shadow shadow) {
    long commit = status.commitIndex();
    if (commit < shadow.commit) {
      throw new Violation(
          "the commit index never goes back", at(node) + shadow.commit + " to " + commit);
    }
    if (commit > shadow.lastIndex()) {
      throw new Violation(
          "commit within the log", at(node) + commit + " of a log to " + shadow.lastIndex());
    }
    if (status.appliedIndex() > commit || status.appliedIndex() < shadow.applied) {
      throw new Violation(
          "applied grows up to commit",
          at(node) + shadow.applied + " to " + status.appliedIndex() + ", commit " + commit);
    }
    shadow.applied = status.appliedIndex();
    checkCommitsOwnTerm(node, status, shadow);
    for (long index = Math.max(shadow.commit, shadow.baseIndex) + 1; index <= commit; index++) {
      commit(node, status, index, shadow.termAt(index));
    }
    shadow.commit = commit;
  }

  /**
   * Checks that a leader counts replicas only for entries of its own term; older entries are
   * committed with them (H22).
   */
  private void checkCommitsOwnTerm(int node, CoreStatus status, Shadow shadow) {
    boolean stillLeader =
        shadow.role == Role.LEADER && status.role() == Role.LEADER && shadow.term == status.term();
    if (stillLeader
        && status.commitIndex() > Math.max(shadow.commit, shadow.baseIndex)
        && shadow.termAt(status.commitIndex()) != status.term()) {
      throw new Violation(
          "only entries of the leader's term are counted",
          at(node)
              + "leads term %d and committed %d, an entry of term %d"
                  .formatted(
                      status.term(), status.commitIndex(), shadow.termAt(status.commitIndex())));
    }
  }

  private void commit(int node, CoreStatus status, long index, long term) {
    checkCommitted(node, index, term);
    if (index != committed.size() + 1) {
      return;
    }
    committed.add(term);
    // If the leader lost power just as it committed, this checker first sees the commit on a
    // follower. A follower may not have the leader's membership, so no voters are recorded then.
    if (status.role() == Role.LEADER) {
      committers.put(index, Committers.of(status));
    }
    Membership membership = memberships.get(new LogId(index, term));
    if (membership != null) {
      committedMemberships.put(index, membership);
    }
    marks.hitIf(term < status.term(), CoverageMark.ENTRIES_OF_OLDER_TERM_COMMITTED);
    shadows.forEach((other, shadow) -> {
      if (shadow.role == Role.LEADER && shadow.term >= status.term()) {
        checkLeaderCompleteness(other, shadow);
      }
    });
  }

  private void checkCommitted(int node, long index, long term) {
    if (index >= 1 && index <= committed.size() && committedTerm(index) != term) {
      throw new Violation(
          "one entry committed per index",
          at(node)
              + "entry %d of term %d where term %d was committed"
                  .formatted(index, term, committedTerm(index)));
    }
  }

  private void checkRole(int node, CoreStatus status, Shadow shadow) {
    if (status.role() == Role.LEADER) {
      leads(node, status.term());
      if (shadow.role != Role.LEADER || shadow.term != status.term()) {
        marks.hit(CoverageMark.LEADER_ELECTED);
        marks.hitIf(status.term() > 20, CoverageMark.TERM_ABOVE_TWENTY);
        shadow.term = status.term();
        checkLeaderCompleteness(node, shadow);
        boolean another =
            shadows.entrySet().stream()
                .anyMatch(other -> other.getKey() != node && other.getValue().role == Role.LEADER);
        marks.hitIf(another, CoverageMark.TWO_LEADERS_OF_DIFFERENT_TERMS);
      }
    } else if (shadow.role == Role.LEADER) {
      marks.hit(
          status.term() > shadow.term
              ? CoverageMark.LEADER_DEPOSED
              : CoverageMark.LEADER_WITHOUT_QUORUM_STEPPED_DOWN);
    } else if (shadow.role == Role.CANDIDATE && status.role() != Role.CANDIDATE) {
      marks.hit(CoverageMark.CAMPAIGN_WITHOUT_MAJORITY);
    }
  }

  /** Checks that a leader has every entry that was committed in terms up to its own. */
  private void checkLeaderCompleteness(int node, Shadow shadow) {
    long index = committed.size();
    if (index > 0
        && !shadow.contains(index, committedTerm(index))
        && committedTerm(index) <= shadow.term) {
      throw new Violation(
          "leader completeness",
          at(node)
              + "leads term %d without the committed entry %d of term %d"
                  .formatted(shadow.term, index, committedTerm(index)));
    }
  }

  /**
   * Checks that no leader of an earlier term has a read lease when an entry is committed, because
   * that leader would serve reads without the entry (H4, H5, H7).
   */
  private void checkLeases(int node, long term) {
    shadows.forEach((other, shadow) -> {
      long left = shadow.status.leaseEndNanos() - nanoTimeOfNode.applyAsLong(other);
      if (shadow.role == Role.LEADER && shadow.term < term && left > 0) {
        throw new Violation(
            "no lease outlives its leader",
            at(node)
                + "commits in term %d, and n%d of term %d has a lease for %d ns more"
                    .formatted(term, other, shadow.term, left));
      }
    });
  }

  /**
   * Checks that a snapshot contains the membership at its own index, whatever the log contained
   * before (H40).
   */
  private void checkMembershipOfSnapshot(int node, CoreStatus status) {
    if (status.membershipIndex() <= status.base().index()) {
      checkMembershipAt(node, "has", status.base().index(), status.membership());
    }
    if (status.membershipIndex() > status.lastIndex()) {
      throw new Violation(
          "snapshots replace memberships",
          at(node)
              + "has one of %d in a log to %d"
                  .formatted(status.membershipIndex(), status.lastIndex()));
    }
  }

  /** Checks the membership of an offered snapshot, even if it is never installed. */
  void checkSnapshotOffer(int node, long index, Membership membership) {
    if (index <= committed.size()) {
      checkMembershipAt(node, "offers", index, membership);
    }
  }

  /**
   * Compares a snapshot's membership with the one committed at its index. An empty membership means
   * unknown, and keeps the installing replica from voting or campaigning until the next membership
   * entry. An empty membership is allowed only between a log repair and that entry.
   */
  private void checkMembershipAt(int node, String verb, long index, Membership membership) {
    Map.Entry<Long, Membership> known = committedMemberships.floorEntry(index);
    if (known == null) {
      return;
    }
    Long repairedBase = repairedBases.floor(index);
    boolean matches =
        membership.isEmpty()
            ? repairedBase != null && repairedBase >= known.getKey()
            : membership.equals(known.getValue());
    if (!matches) {
      throw new Violation(
          "snapshots hold the membership of their place",
          at(node)
              + "%s one of %d with %s, where %s was committed at %d"
                  .formatted(verb, index, membership, known.getValue(), known.getKey()));
    }
  }

  private void checkElectionRestriction() {
    long index = committed.size();
    long term = committedTerm(index);
    List<ElectionRestrictionChecker.Voter> voters = new ArrayList<>();
    shadows.forEach((node, shadow) ->
        voters.add(
            new ElectionRestrictionChecker.Voter(
                node,
                // The replica's random id, which changes when its data is lost.
                shadow.status.incarnation(),
                // Whether the replica is a member, or is joining, replaced or removed.
                shadow.status.membershipStatus(),
                shadow.status.membership(),
                shadow.termAt(shadow.lastIndex()),
                shadow.lastIndex(),
                shadow.contains(index, term))));
    ElectionRestrictionChecker.check(group, index, term, voters);
  }

  /** Returns the prefix that identifies a replica in a violation's message. */
  private String at(int node) {
    return "g" + group + " n" + node + ": ";
  }
}
