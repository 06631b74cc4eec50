package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.AppendEntriesReply;
import dev.flotilla.raft.core.Message.Heartbeat;
import dev.flotilla.raft.core.Message.HeartbeatReply;
import java.util.List;

/**
 * The follower's side of log replication (Raft thesis §3.5). A follower appends the leader's
 * entries, truncates a conflicting tail, adopts the leader's commit index, and acknowledges only
 * what is on disk. A sender is unknown if this replica's log does not list its node and incarnation
 * as a member. Hazard numbers refer to docs/internals/hazards.md.
 */
final class FollowerHandler {
  private final ReplicaState replica;
  private final Election election;
  private final RoleChange roles;

  /** Notifies the leader if the checksums of its log and this replica's differ. */
  private final LogComparison comparison;

  /**
   * Whether the leader is not a member according to our log. The commit index of such a leader is
   * ignored until it has replicated a membership that contains it, as a legitimate leader will.
   */
  private boolean leaderUnknown;

  FollowerHandler(
      ReplicaState replica, Election election, RoleChange roles, LogComparison comparison) {
    this.replica = replica;
    this.election = election;
    this.roles = roles;
    this.comparison = comparison;
  }

  /**
   * Accepts the sender as the leader of the current term, and returns whether it is followed. Two
   * members that claim the same term are a fatal error. A member's claim overrides an unknown
   * node's.
   */
  private boolean follow(int leader, long incarnation) {
    boolean known = replica.isKnownMember(leader, incarnation);
    boolean noRivalLeader = replica.leader == 0 || replica.leader == leader || leaderUnknown;
    if (replica.isLeader() || !noRivalLeader) {
      if (!known) {
        return false;
      }
      throw new IllegalStateException(
          "two leaders in term " + replica.term() + ": " + replica.leader + " and " + leader);
    }
    leaderUnknown = !known;
    if (replica.leader != leader
        || replica.role == Role.CANDIDATE
        || replica.role == Role.PRE_CANDIDATE) {
      roles.toFollower(replica.term(), leader);
    }
    election.onLeaderContact();
    return true;
  }

  void onAppend(AppendEntries request, long incarnation) {
    if (!follow(request.from(), incarnation)) {
      return;
    }
    EntryLog log = replica.log;
    long baseIndex = log.base().index();
    long verifiedIndex = request.prevIndex() + request.entries().size();
    if (verifiedIndex <= baseIndex) {
      // A snapshot or compaction covers all of these entries, so they are committed and agree with
      // the leader (hazard H21 in docs/internals/hazards.md).
      accept(request, verifiedIndex);
      return;
    }
    if (request.prevIndex() >= baseIndex && !log.matches(request.prevIndex(), request.prevTerm())) {
      refuse(request);
      return;
    }
    // Entries with the same index and term but different checksums mean that a log is corrupt.
    long mismatchIndex =
        log.firstDifference(request.prevIndex(), request.prevChecksum(), request.entries());
    if (mismatchIndex >= 0) {
      comparison.reportMismatch(request.from(), mismatchIndex);
      return;
    }
    if (!store(request, baseIndex)) {
      return;
    }
    leaderUnknown = !replica.isKnownMember(request.from(), incarnation);
    if (!leaderUnknown) {
      // Limited to what this request verified: after that, our log may still hold the tail of a
      // deposed leader (hazard H20).
      replica.commitment.advanceTo(Math.min(request.commitIndex(), verifiedIndex), log);
    }
    accept(request, verifiedIndex);
  }

  /**
   * Appends the entries that the log lacks, replacing a conflicting tail. Returns false if an
   * unknown node sends entries that conflict with committed ones.
   */
  private boolean store(AppendEntries request, long baseIndex) {
    EntryLog log = replica.log;
    List<Entry> entries = request.entries();
    int alreadyStored = 0;
    long index = request.prevIndex() + 1;
    while (alreadyStored < entries.size()
        && (index < baseIndex || log.matches(index, entries.get(alreadyStored).term()))) {
      alreadyStored++;
      index++;
    }
    if (alreadyStored == entries.size()) {
      return true; // duplicate: must not truncate the entries that follow (hazard H21)
    }
    if (index <= replica.commitment.index()) {
      if (leaderUnknown) {
        return false;
      }
      throw new IllegalStateException(
          "entry %s is committed here and contradicted by leader %s of term %s"
              .formatted(index, request.from(), request.term()));
    }
    if (index <= log.lastIndex()) {
      log.truncateFrom(index);
      replica.memberships.truncateFrom(index);
    }
    List<Entry> added = List.copyOf(entries.subList(alreadyStored, entries.size()));
    for (Entry entry : added) {
      if (entry.index() != log.lastIndex() + 1) {
        throw new IllegalStateException(
            "append with entry " + entry.index() + " after " + log.lastIndex());
      }
      log.append(entry);
      if (entry.kind() == EntryKind.MEMBERSHIP) {
        replica.memberships.append(entry.index(), MembershipCodec.decode(entry.payload()));
      }
    }
    replica.out.emit(new Effect.Append(added));
    return true;
  }

  /** Acknowledges an append. The reply's rejected index and hints are unused, and 0. */
  private void accept(AppendEntries request, long matchIndex) {
    replica.out.sendWhenDurable(
        new AppendEntriesReply(
            replica.self,
            request.from(),
            replica.term(),
            /* success= */ true,
            matchIndex,
            0,
            0,
            0));
  }

  private void refuse(AppendEntries request) {
    EntryLog log = replica.log;
    // The hint is never before the base: committed entries agree with the leader's, so their terms
    // do not exceed prevTerm.
    long hint = log.lastIndexWithTermAtMost(request.prevIndex(), request.prevTerm());
    replica.out.sendWhenDurable(
        new AppendEntriesReply(
            replica.self,
            request.from(),
            replica.term(),
            /* success= */ false,
            0,
            request.prevIndex(),
            hint,
            log.termAt(hint)));
  }

  /**
   * Handles a heartbeat of the current term. The leader caps the heartbeat's commit index at the
   * last entry that the addressed replica has acknowledged in this term, so no log comparison is
   * needed. If the addressed replica is another incarnation of this node (hazard H50), the commit
   * index is ignored: our log may be shorter, or hold the tail of a deposed leader.
   */
  void onHeartbeat(Heartbeat heartbeat, long incarnation) {
    if (!follow(heartbeat.from(), incarnation)) {
      return;
    }
    boolean addressedToUs =
        heartbeat.toIncarnation() == 0
            || heartbeat.toIncarnation() == replica.identity.incarnation();
    if (addressedToUs && !leaderUnknown) {
      replica.commitment.advanceTo(heartbeat.commitIndex(), replica.log);
    }
    replica.out.sendWhenDurable(
        new HeartbeatReply(replica.self, heartbeat.from(), replica.term(), heartbeat.round()));
  }

  /**
   * Sends the current term to a leader of an earlier term, so that it steps down. Without a reply,
   * that leader would stay in its term, and this replica would keep ignoring it (hazard H15).
   *
   * <p>This reply carries no heartbeat round number and no log position of the old term (hazard
   * H18). The old leader may lead the current term by the time the reply arrives. A reply to round
   * 10 of its old term would then confirm round 10 of the new term, and thus reads that no quorum
   * has confirmed.
   */
  void replyToStaleLeader(Message message) {
    replica.out.sendWhenDurable(
        new HeartbeatReply(replica.self, message.from(), replica.term(), HeartbeatRounds.NO_ROUND));
  }

  /**
   * Handles a snapshot that has been received and stored. A snapshot holds only committed state, so
   * it is valid whatever the term of its sender. It is not installed if the log already covers it
   * (hazard H41).
   */
  void onSnapshot(int from, SnapshotMeta base) {
    EntryLog log = replica.log;
    long commitIndex = replica.commitment.index();
    if (log.matches(base.index(), base.term())
        && log.firstDifference(base.index(), base.logChecksum(), List.of()) >= 0) {
      comparison.reportMismatch(from, base.index());
      return;
    }
    if (base.index() <= commitIndex) {
      if (log.hasTermAt(base.index()) && !log.matches(base.index(), base.term())) {
        return; // conflicts with committed entries: not a snapshot of this log
      }
      acknowledge(from, commitIndex);
      return;
    }
    if (log.matches(base.index(), base.term())) {
      // The log holds everything that the snapshot covers; only the commit index advances.
      replica.commitment.advanceTo(base.index(), log);
      acknowledge(from, base.index());
      return;
    }
    log.resetTo(base);
    replica.memberships.resetTo(base);
    replica.commitment.resetTo(base.index());
    replica.out.emit(new Effect.InstallSnapshot(base));
    acknowledge(from, base.index());
  }

  /**
   * Acknowledges a snapshot once the log's new base is on disk (hazard H42). The acknowledgement is
   * also valid for any later leader, whose log holds all committed entries.
   */
  private void acknowledge(int to, long matchIndex) {
    replica.out.sendWhenDurable(
        new AppendEntriesReply(
            replica.self, to, replica.term(), /* success= */ true, matchIndex, 0, 0, 0));
  }
}
