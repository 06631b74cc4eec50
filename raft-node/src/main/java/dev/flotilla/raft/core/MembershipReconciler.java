package dev.flotilla.raft.core;

import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Makes the leader's automatic membership changes, one at a time, whenever the latest membership is
 * committed and not joint. The changes depend only on what the membership records, so the next
 * leader continues them.
 *
 * <p><b>Registration</b> (hazard H50 in docs/internals/hazards.md). Each replica has an
 * incarnation, a random id that changes when the replica loses its data. The leader records in the
 * membership the incarnation that each node's messages carry. From then on the votes and
 * acknowledgements of the node's other replicas do not count: their disk may be empty, old or
 * damaged. Counter-example without registration:
 *
 * <pre>
 *   S1 and S2 have committed entry 7; S3 is behind
 *   S1 loses its disk, returns empty and votes for S3, which wins without entry 7
 * </pre>
 *
 * <p>The first registration initialises the group. From then on the vote of an unregistered voter
 * does not count. So the leader waits until all voters have responded, and registers them together.
 * After a timeout it proceeds without the missing ones, but only if the registered voters are one
 * more than a majority. In a group of three that registered only two voters, the loss of one disk
 * would end all elections although two nodes are healthy. A bare majority is enough when a learner
 * waits for promotion, which needs an initialised group.
 *
 * <p><b>Readmission after a lost disk.</b> A joint change turns the node into a learner and
 * registers its new replica, which catches up and is promoted like any new node. During the joint
 * configuration the new replica is still a voter of the outgoing half, although it has forgotten
 * its predecessor's votes and acknowledgements. This is safe for two reasons:
 *
 * <ul>
 *   <li>A replica that counts the new one has the joint entry in its log, and with it everything
 *       that was committed before.
 *   <li>The incoming half, which is all other voters, must agree too. Its majority shares a healthy
 *       replica with every quorum that included the lost one.
 * </ul>
 *
 * <p>The new replica does not campaign until it knows that the joint entry is committed; see {@link
 * ReplicaState#mayCampaign}.
 *
 * <p><b>Promotion.</b> A learner marked for promotion becomes a voter once it has the entry that
 * made it a learner (hazard H48), keeps up (Raft thesis §4.2.1) and is responsive. The node that it
 * replaces leaves in the same joint change.
 */
final class MembershipReconciler {
  /** How many election timeouts a leader waits for all voters before it registers only some. */
  private static final int REGISTRATION_TIMEOUTS = 10;

  /**
   * The election timeouts between two demotions of voters. Without this pause, a node that
   * alternates between two incarnations would keep its group busy with membership changes.
   */
  private static final int DEMOTION_TIMEOUTS = 10;

  private final ReplicaState replica;
  private final ProgressTracker followers;
  private final LeadershipTransfer transfer;

  private final ConfigChange change;

  private long registrationDeadlineNanos;
  private long nextDemotionNanos;

  MembershipReconciler(
      ReplicaState replica,
      ProgressTracker followers,
      LeadershipTransfer transfer,
      ConfigChange change) {
    this.replica = replica;
    this.followers = followers;
    this.transfer = transfer;
    this.change = change;
  }

  void start() {
    registrationDeadlineNanos = replica.nowNanos + REGISTRATION_TIMEOUTS * electionTimeoutNanos();
    nextDemotionNanos = replica.nowNanos;
  }

  private long electionTimeoutNanos() {
    return replica.options.electionTimeoutMaxNanos();
  }

  /** Makes at most one change that is due. Called on the leader at every heartbeat and commit. */
  void advance() {
    Membership membership = replica.memberships.effective();
    for (int learner : membership.learners()) {
      Progress progress = followers.find(learner);
      if (progress != null) {
        progress.catchUp.observe(
            progress.matchIndex,
            replica.log.lastIndex(),
            replica.nowNanos,
            replica.options.electionTimeoutMinNanos());
      }
    }
    if (!change.isSettled() || transfer.isInProgress()) {
      return;
    }
    Membership next = planRegistration(membership);
    if (next == null) {
      next = planReadmission(membership);
    }
    if (next == null) {
      next = planPromotion(membership);
    }
    if (next != null) {
      change.propose(next);
    }
  }

  private @Nullable Membership planRegistration(Membership membership) {
    // The common case, checked at every heartbeat and commit. A replica that was started without an
    // incarnation has 0, and registers no member.
    if (replica.identity.incarnation() == 0 || membership.areAllRegistered()) {
      return null;
    }
    TreeMap<Integer, Member> members = new TreeMap<>(membership.members());
    boolean changed = false;
    boolean allVotersKnown = true;
    for (int node : membership.all()) {
      Member member = membership.member(node);
      long liveIncarnation = liveIncarnationOf(node);
      if (!member.isRegistered() && liveIncarnation != 0) {
        members.put(node, member.withIncarnation(liveIncarnation));
        changed = true;
      }
      allVotersKnown &= member.isRegistered() || liveIncarnation != 0 || !membership.isVoter(node);
    }
    Membership next = membership.withMembers(members);
    return changed && (membership.isInitialised() || allVotersKnown || mayInitialise(next))
        ? next
        : null;
  }

  /** Returns whether the group may be initialised although some voters have not responded. */
  private boolean mayInitialise(Membership next) {
    int registered = 0;
    for (int voter : next.voters()) {
      registered += next.incarnationOf(voter) != 0 ? 1 : 0;
    }
    boolean promotionPending =
        next.learners().stream().anyMatch(learner -> next.member(learner).promote());
    int majority = next.voters().size() / 2 + 1;
    return replica.nowNanos >= registrationDeadlineNanos
        && registered >= (promotionPending ? majority : majority + 1);
  }

  private long liveIncarnationOf(int node) {
    if (node == replica.self) {
      return replica.identity.incarnation();
    }
    Progress progress = followers.find(node);
    return progress == null || !isRecentlyActive(progress) ? 0 : progress.incarnation;
  }

  private boolean isRecentlyActive(Progress progress) {
    return replica.nowNanos - progress.lastContactNanos < replica.options.electionTimeoutMinNanos();
  }

  private @Nullable Membership planReadmission(Membership membership) {
    for (Progress progress : followers.all()) {
      if (!membership.contains(progress.node) || !isReplaced(progress)) {
        continue;
      }
      Member member = membership.member(progress.node).withIncarnation(progress.unknownIncarnation);
      if (membership.isLearner(progress.node)) {
        return membership.with(member);
      }
      if (replica.nowNanos >= nextDemotionNanos && membership.voters().size() > 1) {
        TreeSet<Integer> voters = new TreeSet<>(membership.voters());
        voters.remove(progress.node);
        TreeSet<Integer> learners = new TreeSet<>(membership.learners());
        learners.add(progress.node);
        // Mark the learner for promotion; 0 means that it replaces no other node.
        Membership next = membershipOf(voters, learners, membership.with(member.withPromotion(0)));
        if (change.isReady(next)) {
          nextDemotionNanos = replica.nowNanos + DEMOTION_TIMEOUTS * electionTimeoutNanos();
          return next;
        }
      }
    }
    return null;
  }

  /**
   * Returns whether an unknown (unregistered) incarnation has sent messages as this node for an
   * election timeout, and still does, while the registered one was unresponsive. A delayed message
   * from an earlier incarnation is not enough.
   */
  private boolean isReplaced(Progress progress) {
    long now = replica.nowNanos;
    return progress.unknownIncarnation != 0
        && now - progress.unknownPeerSinceNanos >= electionTimeoutNanos()
        && now - progress.unknownPeerLastSeenNanos < electionTimeoutNanos()
        && now - progress.lastContactNanos >= electionTimeoutNanos();
  }

  private @Nullable Membership planPromotion(Membership membership) {
    for (int node : membership.learners()) {
      Member member = membership.member(node);
      boolean known = member.isRegistered() || replica.identity.incarnation() == 0;
      if (member.promote() && known && isPromotable(node)) {
        TreeSet<Integer> voters = new TreeSet<>(membership.voters());
        voters.add(node);
        voters.remove(member.replaces());
        TreeSet<Integer> learners = new TreeSet<>(membership.learners());
        learners.remove(node);
        learners.remove(member.replaces());
        Membership next =
            membershipOf(voters, learners, membership.with(member.withoutPromotion()));
        if (change.isReady(next)) {
          return next;
        }
      }
    }
    return null;
  }

  /**
   * Returns whether a learner could be promoted now. State PROBE does not exclude it: in a group
   * without writes, no append is sent that would end that state.
   */
  boolean isPromotable(int node) {
    Progress progress = followers.find(node);
    return progress != null
        && progress.state != Progress.State.SNAPSHOT
        && progress.matchIndex >= replica.memberships.effectiveIndex()
        && progress.catchUp.isDone()
        && isRecentlyActive(progress);
  }

  private static Membership membershipOf(
      TreeSet<Integer> voters, TreeSet<Integer> learners, Membership source) {
    return new Membership(voters, new TreeSet<>(), learners, new TreeSet<>(), source.members());
  }
}
