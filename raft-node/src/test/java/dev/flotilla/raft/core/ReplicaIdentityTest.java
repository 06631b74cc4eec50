package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Effect.Append;
import dev.flotilla.raft.core.Effect.ProposalRefused;
import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Effect.UnknownPeerSeen;
import dev.flotilla.raft.core.Message.Heartbeat;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * H50: tests how a membership binds each node to one incarnation, and how other incarnations are
 * treated. Node n's original incarnation is 10 * n, and its replacement is 10 * n + 1.
 */
class ReplicaIdentityTest {
  private static final Membership INITIALISED = bound(Membership.ofVoters(Set.of(1, 2, 3)));

  private static Membership bound(Membership membership) {
    TreeMap<Integer, Member> members = new TreeMap<>();
    membership
        .all()
        .forEach(node -> members.put(node, Member.unregistered(node).withIncarnation(10L * node)));
    return membership.withMembers(members);
  }

  private static TestReplica replica(int self, Membership base, ReplicaIdentity identity) {
    return new TestReplica(self, new FakeLog(new SnapshotMeta(0, 0, base)), identity);
  }

  /** Node 1 of an initialised group, in term 1 with its no-op committed. */
  private static TestReplica leaderOfInitialisedGroup() {
    TestReplica leader = replica(1, INITIALISED, ReplicaIdentity.of(10));
    elect(leader);
    leader.sync();
    acknowledge(leader, 2, 20, 1);
    acknowledge(leader, 3, 30, 1);
    leader.take();
    return leader;
  }

  private static void elect(TestReplica candidate) {
    candidate.tickAtDeadline();
    candidate.receive(from(2).to(1).term(candidate.term() + 1).preVoteGranted(), 20);
    candidate.receive(from(3).to(1).term(candidate.term() + 1).preVoteGranted(), 30);
    candidate.sync();
    candidate.receive(from(2).to(1).term(candidate.term()).voteGranted(), 20);
    candidate.receive(from(3).to(1).term(candidate.term()).voteGranted(), 30);
  }

  /**
   * Otherwise two initial voters that lost their disks could bootstrap a second copy of the group.
   */
  @Test
  void h50AGroupIsBootstrappedByAllOfItsVotersOrNotAtAll() {
    TestReplica candidate =
        replica(1, Membership.ofVoters(Set.of(1, 2, 3)), ReplicaIdentity.of(10));
    candidate.tickAtDeadline();
    candidate.receive(from(2).to(1).term(1).preVoteGranted(), 20);
    assertThat(candidate.status().role()).isEqualTo(Role.PRE_CANDIDATE);
    candidate.receive(from(3).to(1).term(1).preVoteGranted(), 30);
    candidate.sync();
    assertThat(candidate.status().role()).isEqualTo(Role.CANDIDATE);
    candidate.receive(from(2).to(1).term(1).voteGranted(), 20);
    assertThat(candidate.status().role()).isEqualTo(Role.CANDIDATE);
    candidate.receive(from(3).to(1).term(1).voteDenied(), 30);
    assertThat(candidate.status().role()).isEqualTo(Role.FOLLOWER);
  }

  private static List<Effect> acknowledge(TestReplica leader, int node, long replica, long index) {
    return leader.receive(from(node).to(1).term(leader.term()).appendedUpTo(index), replica);
  }

  private static Membership proposed(List<Effect> effects) {
    return MembershipCodec.decode(
        only(effects, Append.class).getLast().entries().getLast().payload());
  }

  /**
   * Runs up to {@code count} heartbeat rounds, with replies from the given incarnations. Returns
   * the effects of the first tick that appends an entry, or an empty list.
   */
  private static List<Effect> heartbeats(TestReplica leader, int count, long... replicas) {
    for (int i = 0; i < count; i++) {
      List<Effect> tick = leader.tickAtDeadline();
      if (!only(tick, Append.class).isEmpty()) {
        return tick;
      }
      for (Heartbeat heartbeat : only(sent(tick), Heartbeat.class)) {
        for (long replica : replicas) {
          if (replica / 10 == heartbeat.to()) {
            leader.receive(
                from(heartbeat.to())
                    .to(1)
                    .term(heartbeat.term())
                    .round(heartbeat.round())
                    .heartbeatReply(),
                replica);
          }
        }
      }
    }
    return List.of();
  }

  @Test
  void aLeaderRegistersAllIncarnationsAtOnceAfterHearingFromEveryVoter() {
    TestReplica leader = replica(1, Membership.ofVoters(Set.of(1, 2, 3)), ReplicaIdentity.of(10));
    elect(leader);
    leader.sync();
    assertThat(only(acknowledge(leader, 2, 20, 1), Append.class)).isEmpty();
    assertThat(leader.status().commitIndex()).isEqualTo(1);
    acknowledge(leader, 3, 30, 1);
    assertThat(proposed(heartbeats(leader, 1))).isEqualTo(INITIALISED);
  }

  @Test
  void aGroupOfFiveIsInitialisedWithFourVotersButNotWithThree() {
    TestReplica leader =
        replica(1, Membership.ofVoters(Set.of(1, 2, 3, 4, 5)), ReplicaIdentity.of(10));
    leader.tickAtDeadline();
    for (int voter = 2; voter <= 5; voter++) {
      leader.receive(from(voter).to(1).term(1).preVoteGranted(), 10 * voter);
    }
    leader.sync();
    for (int voter = 2; voter <= 5; voter++) {
      leader.receive(from(voter).to(1).term(1).voteGranted(), 10 * voter);
    }
    leader.sync();
    for (int voter = 2; voter <= 3; voter++) {
      acknowledge(leader, voter, 10 * voter, 1);
    }
    assertThat(heartbeats(leader, 400, 20, 30)).as("could not lose one more").isEmpty();
    Membership initialised = proposed(heartbeats(leader, 3, 20, 30, 40));
    assertThat(initialised.incarnationOf(4)).isEqualTo(40);
    assertThat(initialised.incarnationOf(5)).isZero();
  }

  /** A group initialised with only two of its three voters would stop after losing one of them. */
  @Test
  void aGroupOfThreeIsNotInitialisedWithTwoUnlessANewcomerWaits() {
    TestReplica leader = replica(1, Membership.ofVoters(Set.of(1, 2, 3)), ReplicaIdentity.of(10));
    elect(leader);
    leader.sync();
    acknowledge(leader, 2, 20, 1);
    assertThat(heartbeats(leader, 1_000, 20)).isEmpty();
    Membership target =
        new Membership(Set.of(1, 2, 3), Set.of(), Set.of(4), Set.of())
            .with(new Member(4, 0, "h:4", true, 3));
    leader.step(new Input.ChangeMembership(5, 0, target));
    leader.sync();
    Membership initialised = proposed(acknowledge(leader, 2, 20, 2));
    assertThat(initialised.incarnationOf(2)).isEqualTo(20);
    assertThat(initialised.incarnationOf(3)).isZero();
  }

  @Test
  void h50AVoteOfAnotherReplicaDoesNotCount() {
    TestReplica candidate = replica(1, INITIALISED, ReplicaIdentity.of(10));
    candidate.tickAtDeadline();
    candidate.receive(from(2).to(1).term(1).preVoteGranted(), 21);
    assertThat(candidate.role()).isEqualTo(Role.PRE_CANDIDATE);
    candidate.receive(from(2).to(1).term(1).preVoteGranted(), 20);
    assertThat(candidate.role()).isEqualTo(Role.CANDIDATE);
    candidate.sync();
    candidate.receive(from(2).to(1).term(1).voteGranted(), 21);
    assertThat(candidate.role()).isEqualTo(Role.CANDIDATE);
    candidate.receive(from(2).to(1).term(1).voteGranted(), 20);
    assertThat(candidate.role()).isEqualTo(Role.LEADER);
  }

  @Test
  void h50AnUnregisteredVoterDoesNotCountAfterInitialisation() {
    Membership base = INITIALISED.with(Member.unregistered(2));
    TestReplica candidate = replica(1, base, ReplicaIdentity.of(10));
    candidate.tickAtDeadline();
    candidate.receive(from(2).to(1).term(1).preVoteGranted(), 20);
    assertThat(candidate.role()).isEqualTo(Role.PRE_CANDIDATE);
    TestReplica unregistered = replica(2, base, ReplicaIdentity.of(20));
    assertThat(unregistered.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void h50AnAcknowledgementOfAnotherReplicaDoesNotCount() {
    TestReplica leader = leaderOfInitialisedGroup();
    leader.propose(10);
    leader.sync();
    List<Effect> effects = acknowledge(leader, 2, 21, 2);
    assertThat(leader.status().commitIndex()).isEqualTo(1);
    assertThat(effects).containsExactly(new UnknownPeerSeen(2, 20, 21));
    assertThat(acknowledge(leader, 2, 21, 2)).as("said once").isEmpty();
    acknowledge(leader, 2, 20, 2);
    assertThat(leader.status().commitIndex()).isEqualTo(2);
  }

  @Test
  void h50AReadRoundAnsweredByAnotherReplicaDoesNotCount() {
    TestReplica leader = leaderOfInitialisedGroup();
    List<Effect> read = leader.step(new Input.Read(9, false));
    long round = only(sent(read), Heartbeat.class).getFirst().round();
    assertThat(leader.receive(from(3).to(1).term(1).round(round).heartbeatReply(), 31))
        .containsExactly(new UnknownPeerSeen(3, 30, 31));
    assertThat(leader.receive(from(3).to(1).term(1).round(round).heartbeatReply(), 30))
        .contains(new Effect.ReadReady(9, 1, Long.MAX_VALUE));
  }

  @Test
  void h50AReplacedIncarnationNeitherVotesNorCampaigns() {
    TestReplica replaced = replica(2, INITIALISED, ReplicaIdentity.of(21));
    assertThat(replaced.role()).isEqualTo(Role.LEARNER);
    assertThat(replaced.status().membershipStatus()).isEqualTo(MembershipStatus.REPLACED);
    assertThat(replaced.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(sent(replaced.receive(from(1).to(2).term(7).lastEntry(9, 6).preVoteRequest(), 10)))
        .containsExactly(from(2).to(1).term(0).preVoteDenied());
    assertThat(sent(replaced.receive(from(1).to(2).term(7).lastEntry(9, 6).voteRequest(), 10)))
        .containsExactly(from(2).to(1).term(7).voteDenied());
  }

  @Test
  void h50ARejoiningReplicaDoesNotVoteEvenAmongUnregisteredVoters() {
    TestReplica damaged =
        replica(2, Membership.ofVoters(Set.of(1, 2, 3)), new ReplicaIdentity(21, true));
    assertThat(damaged.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(sent(damaged.receive(from(1).to(2).term(7).lastEntry(9, 6).voteRequest(), 10)))
        .containsExactly(from(2).to(1).term(7).voteDenied());
    assertThat(damaged.status().membershipStatus()).isEqualTo(MembershipStatus.REPLACED);
  }

  @Test
  void h50AHeartbeatForAnEarlierIncarnationCommitsNothing() {
    TestReplica fresh = replica(2, Membership.ofVoters(Set.of(1, 2, 3)), ReplicaIdentity.of(21));
    fresh.append(from(3).term(4).entriesOfTerms(4, 4)); // from a leader that is later deposed
    fresh.receive(new Heartbeat(1, 2, 5, 1, 2, 20, false), 10);
    assertThat(fresh.status().commitIndex()).isZero();
    fresh.receive(new Heartbeat(1, 2, 5, 2, 9, 20, false), 10);
    fresh.receive(from(1).to(2).term(5).commit(1).append(List.of(TestReplica.entry(1, 5))), 10);
    fresh.receive(new Heartbeat(1, 2, 5, 3, 1, 21, false), 10);
    assertThat(fresh.status().commitIndex()).isEqualTo(1);
  }

  @Test
  void h50ALaggingMemberFollowsALeaderWithAnUnknownIncarnation() {
    TestReplica away = replica(2, INITIALISED, ReplicaIdentity.of(20));
    away.receive(from(1).to(2).term(5).commit(1).append(List.of(TestReplica.entry(1, 5))), 11);
    assertThat(away.status().leader()).isEqualTo(1);
    assertThat(away.status().lastIndex()).isEqualTo(1);
  }

  @Test
  void h50ANodeThatComesBackAsAnotherReplicaIsMadeALearnerAndThenAVoterAgain() {
    TestReplica leader = leaderOfInitialisedGroup();
    Membership joint = proposed(heartbeats(leader, 100, 20, 31));
    assertThat(joint.voters()).containsExactly(1, 2);
    assertThat(joint.outgoingVoters()).containsExactly(1, 2, 3);
    assertThat(joint.learnersNext()).containsExactly(3);
    assertThat(joint.member(3)).isEqualTo(new Member(3, 31, "", true, 0));
    leader.sync();
    assertThat(leader.status().commitIndex()).isEqualTo(1);
    Membership left = proposed(acknowledge(leader, 2, 20, 2));
    assertThat(left.learners()).containsExactly(3);
    leader.sync();
    acknowledge(leader, 2, 20, 3);
    acknowledge(leader, 3, 31, 3);
    Membership promoted = proposed(heartbeats(leader, 3, 20, 31));
    assertThat(promoted.voters()).containsExactly(1, 2, 3);
    assertThat(promoted.outgoingVoters()).containsExactly(1, 2);
    assertThat(promoted.member(3)).isEqualTo(new Member(3, 31, "", false, 0));
  }

  /** A group without writes sends no appends, so a follower may stay in the probe state forever. */
  @Test
  void aReconnectedLearnerOfAnIdleGroupIsPromoted() {
    TestReplica leader = leaderOfInitialisedGroup();
    heartbeats(leader, 100, 20, 31);
    leader.sync();
    acknowledge(leader, 2, 20, 2);
    leader.sync();
    acknowledge(leader, 2, 20, 3);
    acknowledge(leader, 3, 31, 3);
    leader.step(new Input.PeerUnreachable(3));
    assertThat(proposed(heartbeats(leader, 3, 20, 31)).voters()).containsExactly(1, 2, 3);
  }

  @Test
  void h50RepliesFromAnotherIncarnationChangeNothingWhileTheMemberAnswers() {
    TestReplica leader = leaderOfInitialisedGroup();
    for (int i = 0; i < 100; i++) {
      leader.receive(from(3).to(1).term(1).heartbeatReply(), 31);
      assertThat(heartbeats(leader, 1, 20, 30)).isEmpty();
    }
    assertThat(leader.status().membership()).isEqualTo(INITIALISED);
  }

  /** The leader's recorded progress belongs to the follower's previous incarnation. */
  @Test
  void h50TheMatchIndexIsResetForANewIncarnation() {
    TestReplica leader = leaderOfInitialisedGroup();
    heartbeats(leader, 100, 20, 31);
    assertThat(leader.status().peers().get(1).matchIndex()).isZero();
  }

  @Test
  void h48NoLearnerIsPromotedBeforeItHoldsTheEntryThatMadeItOne() {
    TestReplica leader = leaderOfInitialisedGroup();
    Membership target =
        new Membership(
                INITIALISED.voters(),
                Set.of(),
                Set.of(4),
                Set.of(),
                new TreeMap<>(INITIALISED.members()))
            .with(new Member(4, 0, "h:4", true, 0));
    leader.step(new Input.ChangeMembership(5, 0, target));
    leader.sync();
    acknowledge(leader, 2, 20, 2);
    acknowledge(leader, 4, 40, 1); // now bound by entry 3, but lacks entries 2 and 3
    assertThat(proposed(heartbeats(leader, 3, 20, 30, 40)).incarnationOf(4)).isEqualTo(40);
    leader.sync();
    acknowledge(leader, 2, 20, 3);
    assertThat(heartbeats(leader, 30, 20, 30, 40)).isEmpty();
    acknowledge(leader, 4, 40, 2);
    assertThat(heartbeats(leader, 30, 20, 30, 40)).isEmpty();
    acknowledge(leader, 4, 40, 3);
    Membership promoted = proposed(heartbeats(leader, 30, 20, 30, 40));
    assertThat(promoted.voters()).containsExactly(1, 2, 3, 4);
    assertThat(promoted.outgoingVoters()).containsExactly(1, 2, 3);
  }

  @Test
  void h48NoVoterOfAnInitialisedGroupIsUnregisteredOrLagsBehind() {
    TestReplica leader = leaderOfInitialisedGroup();
    Membership target =
        new Membership(
            Set.of(1, 2, 3, 4), Set.of(), Set.of(), Set.of(), new TreeMap<>(INITIALISED.members()));
    assertThat(leader.step(new Input.ChangeMembership(5, 0, target)))
        .containsExactly(new ProposalRefused(5, Refusal.NOT_CAUGHT_UP));
  }

  @Test
  void aNewcomerReplacesANodeInOneJointChange() {
    TestReplica leader = leaderOfInitialisedGroup();
    Membership target =
        new Membership(
                INITIALISED.voters(),
                Set.of(),
                Set.of(4),
                Set.of(),
                new TreeMap<>(INITIALISED.members()))
            .with(new Member(4, 40, "h:4", true, 3));
    leader.step(new Input.ChangeMembership(5, 0, target));
    leader.sync();
    acknowledge(leader, 2, 20, 2);
    acknowledge(leader, 4, 40, 2);
    Membership joint = proposed(heartbeats(leader, 30, 20, 30, 40));
    assertThat(joint.voters()).containsExactly(1, 2, 4);
    assertThat(joint.outgoingVoters()).containsExactly(1, 2, 3);
    assertThat(joint.learnersNext()).isEmpty();
  }

  /**
   * H47: a learner with the registered incarnation votes even before it learns of its promotion.
   */
  @Test
  void h47ALearnerVotesForACandidateThatKnowsOfItsPromotion() {
    Membership base = bound(new Membership(Set.of(1, 2), Set.of(), Set.of(3), Set.of()));
    TestReplica learner = replica(3, base, ReplicaIdentity.of(30));
    assertThat(sent(learner.receive(from(1).to(3).term(2).lastEntry(5, 1).voteRequest(), 10)))
        .containsExactly(from(3).to(1).term(2).voteGranted());
  }

  @Test
  void aReplicaToldToJoinWaitsForAMembershipThatHoldsIt() {
    TestReplica joining = replica(4, Membership.EMPTY, new ReplicaIdentity(40, true));
    assertThat(joining.status().membershipStatus()).isEqualTo(MembershipStatus.JOINING);
    assertThat(joining.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(sent(joining.receive(from(1).to(4).term(2).lastEntry(5, 1).voteRequest(), 10)))
        .containsExactly(from(4).to(1).term(2).voteDenied());
    Membership holding = bound(new Membership(Set.of(1, 2, 3), Set.of(), Set.of(4), Set.of()));
    Entry entry = new Entry(1, 2, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(holding));
    joining.receive(from(1).to(4).term(2).commit(1).append(List.of(entry)), 10);
    assertThat(joining.status().membershipStatus()).isEqualTo(MembershipStatus.MEMBER);
    assertThat(joining.status().commitIndex()).isEqualTo(1);
  }

  @Test
  void membershipToStringShowsVotersWithTheirIncarnations() {
    assertThat(INITIALISED.with(new Member(2, 31, "h:1", true, 3)).toString())
        .isEqualTo("voters 1#a 2#1f+3 3#1e");
    assertThat(Membership.EMPTY.toString()).isEqualTo("nobody");
  }
}
