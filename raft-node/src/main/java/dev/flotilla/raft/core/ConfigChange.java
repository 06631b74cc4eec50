package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Effect.Refusal;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Changes the membership by joint consensus (Raft thesis §4.1, §4.3). A change of voters goes
 * through a joint configuration, which the leader leaves as soon as it is committed. A change of
 * learners alone is a single entry: learners are in no quorum.
 *
 * <p>An incarnation is a replica's random id, which changes when the replica loses its data; the
 * membership registers the one valid incarnation of each node. A group is initialised once any
 * member is registered. From then on a new voter must first be a registered learner (see {@link
 * MembershipReconciler}): otherwise the group could not tell it from a replica that lost its disk.
 *
 * <p>Only one change may be in progress, and none may start before the leader has committed an
 * entry of its own term (hazards H45, H46 in docs/internals/hazards.md). Counter-example for
 * single-server changes:
 *
 * <pre>
 *   S1 leads term 1 of {1,2,3,4} and appends "add 5", uncommitted
 *   S2 leads term 2 without that entry and commits "remove 1" with {2,3} of {2,3,4}
 *   S1 leads again and commits "add 5" with {1,4,5} of {1,2,3,4,5}: two disjoint majorities
 * </pre>
 *
 * <p>A commit in its own term proves to a leader that no such older change can still be committed.
 *
 * <p>A membership takes effect when it is appended, so a candidate always campaigns with the latest
 * membership of its log, called the effective membership.
 */
final class ConfigChange {
  private final ReplicaState replica;
  private final ProgressTracker followers;
  private final HeartbeatRounds heartbeats;
  private final Replication replication;
  private final LeadershipTransfer transfer;
  private final RoleChange roles;

  /** The index of the last committed membership that this leader acted on, or -1 in a new term. */
  private long settledIndex = -1;

  ConfigChange(
      ReplicaState replica,
      ProgressTracker followers,
      HeartbeatRounds heartbeats,
      Replication replication,
      LeadershipTransfer transfer,
      RoleChange roles) {
    this.replica = replica;
    this.followers = followers;
    this.heartbeats = heartbeats;
    this.replication = replication;
    this.transfer = transfer;
    this.roles = roles;
  }

  void start() {
    settledIndex = -1;
  }

  void change(Input.ChangeMembership input) {
    Refusal refusal = rejectionReason(input.target());
    if (refusal != null) {
      replica.out.emit(new Effect.ProposalRefused(input.proposalId(), refusal));
      return;
    }
    Membership next = firstStep(replica.memberships.effective(), input.target());
    Entry entry = append(next, input.timestampMillis());
    replica.out.emit(new Effect.ProposalAccepted(input.proposalId(), entry.index(), entry.term()));
    replication.broadcast();
  }

  private @Nullable Refusal rejectionReason(Membership target) {
    if (!replica.isLeader()) {
      return Refusal.NOT_LEADER;
    }
    if (transfer.isInProgress()) {
      return Refusal.TRANSFERRING;
    }
    if (!isSettled()) {
      return Refusal.CHANGE_IN_PROGRESS;
    }
    Membership current = replica.memberships.effective();
    boolean valid =
        !target.voters().isEmpty()
            && !target.isJoint()
            && target.learnersNext().isEmpty()
            && target.all().stream().allMatch(node -> node > 0)
            && !target.equals(current)
            && target.all().stream()
                .filter(current::contains)
                .allMatch(node -> target.incarnationOf(node) == current.incarnationOf(node));
    if (!valid) {
      return Refusal.INVALID;
    }
    return isReady(target) ? null : Refusal.NOT_CAUGHT_UP;
  }

  /**
   * Returns whether the effective membership is committed and not joint, and an entry of this term
   * is committed.
   */
  boolean isSettled() {
    return replica.committedInTerm()
        && replica.memberships.effectiveIndex() <= replica.commitment.index()
        && !replica.memberships.effective().isJoint();
  }

  /**
   * Returns whether the target's voters can elect and commit right after the change. In an
   * initialised group only votes of registered replicas count, and a replica that replaces a lost
   * one votes only once its own log shows it as registered. So each new voter, and a quorum of the
   * target, must be registered and hold the effective membership (hazards H47, H48).
   */
  boolean isReady(Membership target) {
    Membership current = replica.memberships.effective();
    if (!current.isInitialised()) {
      return true;
    }
    IntPredicate ready =
        node ->
            target.incarnationOf(node) != 0
                && followers.matchIndexOf(node) >= replica.memberships.effectiveIndex();
    return target.voters().stream().allMatch(node -> current.isVoter(node) || ready.test(node))
        && new Quorum(target).isSatisfiedBy(ready);
  }

  /** Starts a change initiated by the leader itself. The effective membership must be settled. */
  void propose(Membership target) {
    append(firstStep(replica.memberships.effective(), target), 0);
    replication.broadcast();
  }

  /** Returns the target if the voters do not change, or else the joint membership before it. */
  static Membership firstStep(Membership current, Membership target) {
    if (current.voters().equals(target.voters())) {
      return target;
    }
    TreeSet<Integer> learners = new TreeSet<>(target.learners());
    learners.removeAll(current.voters());
    // Demoted voters become learners only when the joint configuration ends.
    TreeSet<Integer> learnersNext = new TreeSet<>(target.learners());
    learnersNext.retainAll(current.voters());
    TreeMap<Integer, Member> members = new TreeMap<>(current.members());
    target.all().forEach(node -> members.put(node, target.member(node)));
    return new Membership(target.voters(), current.voters(), learners, learnersNext, members);
  }

  /** Returns the membership that follows a joint one. */
  static Membership leaveJoint(Membership joint) {
    TreeSet<Integer> learners = new TreeSet<>(joint.learners());
    learners.addAll(joint.learnersNext());
    return new Membership(joint.voters(), Set.of(), learners, Set.of(), joint.members());
  }

  /** Appends a membership entry. The timestamp is 0 for a change that the leader initiates. */
  private Entry append(Membership next, long timestampMillis) {
    Entry entry =
        replication.append(EntryKind.MEMBERSHIP, timestampMillis, MembershipCodec.encode(next));
    replica.memberships.append(entry.index(), next);
    followers.update();
    return entry;
  }

  /** Called when the leader has committed an entry of its term. */
  void onCommit() {
    Membership effective = replica.memberships.effective();
    if (settledIndex == replica.memberships.effectiveIndex()
        || replica.memberships.effectiveIndex() > replica.commitment.index()) {
      return;
    }
    if (effective.isJoint()) {
      append(leaveJoint(effective), 0);
      replication.broadcast();
      return;
    }
    boolean leaderRemoved = !effective.isVoter(replica.self);
    if (leaderRemoved || followers.all().size() != effective.all().size() - 1) {
      // Heartbeats tell removed nodes that their removal is committed.
      heartbeats.send(/* quiesce= */ false);
    }
    if (leaderRemoved) {
      stepDown();
      return;
    }
    followers.update();
    settledIndex = replica.memberships.effectiveIndex();
  }

  /**
   * Tells the most up-to-date follower to campaign immediately, and steps down. A leader outside
   * the new configuration does so only once that configuration is committed (Raft thesis §4.2.2).
   */
  private void stepDown() {
    Progress successor = transfer.bestFollower();
    if (successor != null) {
      transfer.sendTimeoutNow(successor);
    }
    roles.toFollower(replica.term(), 0);
  }
}
