package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static dev.flotilla.raft.core.TestReplica.voters;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Effect.Append;
import dev.flotilla.raft.core.Effect.MembershipChanged;
import dev.flotilla.raft.core.Effect.ProposalRefused;
import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Effect.RemovalLearned;
import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.Heartbeat;
import dev.flotilla.raft.core.Message.PreVoteReply;
import dev.flotilla.raft.core.Message.PreVoteRequest;
import dev.flotilla.raft.core.Message.TimeoutNow;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MembershipChangeTest {

  private static List<Effect> change(TestReplica replica, Membership target) {
    return replica.step(new Input.ChangeMembership(5, 1_000, target));
  }

  private static Membership learners(Set<Integer> voters, Set<Integer> learners) {
    return new Membership(voters, Set.of(), learners, Set.of());
  }

  private static Entry membership(long index, Membership membership) {
    return new Entry(index, 1, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(membership));
  }

  private static Membership proposed(List<Effect> effects) {
    Entry entry = only(effects, Append.class).getLast().entries().getLast();
    assertThat(entry.kind()).isEqualTo(EntryKind.MEMBERSHIP);
    return MembershipCodec.decode(entry.payload());
  }

  @Test
  void votersChangeThroughAJointConfigurationThatIsLeftOnItsOwn() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    Membership joint = new Membership(Set.of(1, 2, 4), Set.of(1, 2, 3), Set.of(), Set.of());
    List<Effect> entered = change(leader, voters(1, 2, 4));
    assertThat(proposed(entered)).isEqualTo(joint);
    assertThat(entered)
        .contains(new Effect.ProposalAccepted(5, 2, 1), new MembershipChanged(joint, 2));
    leader.sync();
    leader.acknowledge(3, 2);
    assertThat(leader.status().commitIndex())
        .as("{1,3} is a majority of the old voters, {1} none of the new (H6)")
        .isEqualTo(1);
    leader.take();
    List<Effect> left = leader.acknowledge(2, 2);
    assertThat(proposed(left)).isEqualTo(voters(1, 2, 4));
    leader.sync();
    leader.take();
    List<Effect> settled = leader.acknowledge(2, 3);
    assertThat(only(sent(settled), Heartbeat.class))
        .as("the removed node hears what is committed of what it has")
        .contains(from(1).to(3).term(1).round(1).commit(2).heartbeat());
    assertThat(leader.status().peers())
        .extracting(CoreStatus.PeerStatus::node)
        .containsExactly(2, 4);
  }

  @Test
  void learnersAreAddedInOneStepAndDoNotCountTowardsCommit() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    Membership target = learners(Set.of(1, 2, 3), Set.of(4, 5));
    List<Effect> effects = change(leader, target);
    assertThat(proposed(effects)).isEqualTo(target);
    assertThat(only(sent(effects), AppendEntries.class))
        .extracting(AppendEntries::to)
        .contains(4, 5);
    leader.acknowledge(4, 2);
    leader.acknowledge(5, 2);
    leader.sync();
    assertThat(leader.status().commitIndex()).isEqualTo(1);
  }

  @Test
  void aDemotedVoterBecomesALearnerOnlyAfterTheJointConfiguration() {
    Membership joint =
        ConfigChange.firstStep(voters(1, 2, 3), learners(Set.of(1, 2), Set.of(3, 4)));
    assertThat(joint)
        .isEqualTo(new Membership(Set.of(1, 2), Set.of(1, 2, 3), Set.of(4), Set.of(3)));
    assertThat(ConfigChange.leaveJoint(joint)).isEqualTo(learners(Set.of(1, 2), Set.of(3, 4)));
  }

  @Test
  void h45NoChangeBeforeACommitOfTheTerm() {
    TestReplica leader = TestReplica.leaderOfThree();
    assertThat(change(leader, voters(1, 2, 3, 4)))
        .containsExactly(new ProposalRefused(5, Refusal.CHANGE_IN_PROGRESS));
  }

  @Test
  void h46OneChangeAtATime() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    change(leader, learners(Set.of(1, 2, 3), Set.of(4)));
    assertThat(change(leader, voters(1, 2)))
        .containsExactly(new ProposalRefused(5, Refusal.CHANGE_IN_PROGRESS));
    leader.sync();
    leader.acknowledge(2, 2);
    change(leader, voters(1, 2));
    leader.sync();
    leader.acknowledge(2, 3);
    assertThat(change(leader, voters(1)))
        .as("the joint configuration is committed, its end is not")
        .containsExactly(new ProposalRefused(5, Refusal.CHANGE_IN_PROGRESS));
  }

  @Test
  void senselessChangesAreRefused() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (Membership senseless :
        List.of(
            voters(1, 2, 3),
            learners(Set.of(), Set.of(1)),
            voters(0, 1, 2),
            new Membership(Set.of(1, 2), Set.of(3), Set.of(), Set.of()))) {
      assertThat(change(leader, senseless))
          .containsExactly(new ProposalRefused(5, Refusal.INVALID));
    }
    assertThat(change(TestReplica.ofThree(1), voters(1, 2)))
        .containsExactly(new ProposalRefused(5, Refusal.NOT_LEADER));
  }

  @Test
  void aNewLeaderLeavesAJointConfigurationItInherited() {
    FakeLog log = FakeLog.ofVoters(1, 2, 3);
    Membership joint = new Membership(Set.of(1, 2), Set.of(1, 2, 3), Set.of(), Set.of());
    log.append(List.of(new Entry(1, 1, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(joint))));
    log.hardState = new HardState(1, 0);
    TestReplica leader = new TestReplica(1, log, TestReplica.OPTIONS);
    leader.winElection(2);
    leader.sync();
    leader.take();
    assertThat(proposed(leader.acknowledge(2, 2))).isEqualTo(voters(1, 2));
  }

  @Test
  void h49ARemovedLeaderTransfersLeadershipAfterTheCommit() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    change(leader, voters(2, 3));
    leader.sync();
    leader.acknowledge(2, 2);
    leader.acknowledge(3, 2);
    assertThat(leader.role()).isEqualTo(Role.LEADER);
    leader.acknowledge(2, 3);
    leader.take();
    leader.sync();
    List<Effect> last = leader.acknowledge(3, 3);
    assertThat(only(sent(last), TimeoutNow.class)).hasSize(1);
    assertThat(leader.role()).isEqualTo(Role.LEARNER);
    assertThat(leader.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void h49ALeaderBeingRemovedDoesNotCountItself() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    change(leader, voters(2, 3));
    leader.sync();
    leader.acknowledge(2, 2);
    assertThat(leader.status().commitIndex()).isEqualTo(1);
  }

  @Test
  void h49ARemovedNodeCannotDisturbAGroupWithALeader() {
    TestReplica member = TestReplica.ofThree(1);
    member.receive(from(2).to(1).term(4).round(1).heartbeat());
    assertThat(sent(member.receive(from(9).to(1).term(50).lastEntry(99, 4).preVoteRequest())))
        .containsExactly(from(1).to(9).term(4).preVoteDenied());
    assertThat(member.receive(from(9).to(1).term(50).lastEntry(99, 4).voteRequest())).isEmpty();
    assertThat(member.term()).isEqualTo(4);
  }

  /**
   * Returns node 1 after it has appended entry 1, which removes node 3 but is not yet known to be
   * committed.
   */
  private static TestReplica memberThatGoesOnWithout3() {
    TestReplica member = TestReplica.ofThree(1);
    member.receive(from(2).to(1).term(1).append(List.of(membership(1, voters(1, 2)))));
    member.sync();
    return member;
  }

  @Test
  void h49PeersReportACommittedRemovalToTheRemovedReplica() {
    TestReplica member = memberThatGoesOnWithout3();
    PreVoteRequest asked = from(3).to(1).term(2).lastEntry(9, 1).preVoteRequest();
    assertThat(sent(member.receive(asked)))
        .as("3 may still be a member")
        .containsExactly(new PreVoteReply(1, 3, 1, false, 0));
    member.receive(from(2).to(1).term(1).round(1).commit(1).heartbeat());
    assertThat(sent(member.receive(asked))).containsExactly(new PreVoteReply(1, 3, 1, false, 1));
    assertThat(sent(member.receive(from(2).to(1).term(2).lastEntry(9, 1).preVoteRequest())))
        .containsExactly(new PreVoteReply(1, 2, 1, false, 0));
  }

  @Test
  void h49ARemovalIsNotReportedWhileALaterChangeMayUndoIt() {
    TestReplica member = memberThatGoesOnWithout3();
    Membership back = new Membership(Set.of(1, 2), Set.of(), Set.of(3), Set.of());
    member.receive(
        from(2).to(1).term(1).after(1, 1).commit(1).append(List.of(membership(2, back))));
    assertThat(sent(member.receive(from(3).to(1).term(2).lastEntry(9, 1).preVoteRequest())))
        .containsExactly(new PreVoteReply(1, 3, 1, false, 0));
  }

  @Test
  void h49AnOutgoingVoterOfAJointConfigurationIsNotReportedAsRemoved() {
    TestReplica member = TestReplica.ofThree(1);
    Membership joint = new Membership(Set.of(1, 2), Set.of(1, 2, 3), Set.of(), Set.of());
    member.receive(from(2).to(1).term(1).commit(1).append(List.of(membership(1, joint))));
    assertThat(sent(member.receive(from(3).to(1).term(2).lastEntry(9, 1).preVoteRequest())))
        .containsExactly(new PreVoteReply(1, 3, 1, false, 0));
  }

  @Test
  void h49ARemovedReplicaBecomesPassiveAndReportsItOnce() {
    TestReplica removed = TestReplica.ofThree(3);
    assertThat(only(sent(removed.tickAtDeadline()), PreVoteRequest.class)).hasSize(2);
    assertThat(removed.receive(new PreVoteReply(1, 3, 4, false, 7)))
        .contains(new RemovalLearned(1, 7));
    assertThat(removed.role()).isEqualTo(Role.LEARNER);
    assertThat(removed.status().membershipStatus()).isEqualTo(MembershipStatus.REMOVED);
    assertThat(removed.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(removed.receive(new PreVoteReply(2, 3, 4, false, 9))).isEmpty();
    removed.receive(new PreVoteReply(1, 3, 1, true, 0));
    removed.receive(new PreVoteReply(2, 3, 1, true, 0));
    assertThat(removed.role()).as("votes that were on their way").isEqualTo(Role.LEARNER);
  }

  @Test
  void h49ARemovedReplicaThatHoldsTheEntryButNotItsCommitIsSilencedToo() {
    TestReplica removed = TestReplica.ofThree(3);
    removed.receive(from(2).to(3).term(1).append(List.of(membership(1, voters(1, 2)))));
    assertThat(removed.role()).as("the removal may never be committed").isEqualTo(Role.FOLLOWER);
    removed.receive(new PreVoteReply(1, 3, 1, false, 1));
    assertThat(removed.role()).isEqualTo(Role.LEARNER);
  }

  /**
   * Node 3 campaigned, was removed while its disk hung, and then replies to its queued heartbeats.
   * Found by the simulator.
   */
  @Test
  void h49AHigherTermOfARemovedReplicaDoesNotDeposeTheLeader() {
    FakeLog log = FakeLog.ofVoters(1, 2, 3);
    log.append(List.of(membership(1, voters(1, 2))));
    log.hardState = new HardState(1, 0);
    TestReplica leader = new TestReplica(1, log, TestReplica.OPTIONS);
    leader.winElection(2);
    leader.sync();
    leader.acknowledge(2, 2);
    assertThat(leader.status().commitIndex()).isEqualTo(2);

    leader.receive(from(3).to(1).term(9).round(1).heartbeatReply());
    leader.receive(new Message.AppendEntriesReply(3, 1, 9, false, 0, 0, 0, 0));
    leader.receive(from(3).to(1).term(9).voteDenied());
    leader.receive(from(3).to(1).term(9).preVoteDenied());
    assertThat(leader.role()).isEqualTo(Role.LEADER);
    assertThat(leader.status().term()).isEqualTo(2);

    leader.receive(from(2).to(1).term(9).round(1).heartbeatReply());
    assertThat(leader.role()).as("a member's answer is another matter").isEqualTo(Role.FOLLOWER);
  }

  @Test
  void h49ARemovedReplicaStillVotes() {
    TestReplica removed = TestReplica.ofThree(3);
    removed.receive(new PreVoteReply(1, 3, 0, false, 7));
    assertThat(sent(removed.receive(from(2).to(3).term(5).lastEntry(9, 4).voteRequest())))
        .containsExactly(from(3).to(2).term(5).voteGranted());
  }

  @Test
  void h49AReaddedReplicaIgnoresAStaleRemovalNotice() {
    TestReplica member = TestReplica.ofThree(3);
    Membership out = voters(1, 2);
    List<Entry> entries = List.of(membership(1, out), membership(2, voters(1, 2, 3)));
    member.receive(from(2).to(3).term(1).commit(1).append(entries));
    assertThat(member.receive(new PreVoteReply(1, 3, 1, false, 1))).isEmpty();
    assertThat(member.role()).isEqualTo(Role.FOLLOWER);
    assertThat(member.status().membershipStatus()).isEqualTo(MembershipStatus.MEMBER);
    member.receive(from(2).to(3).term(2).after(1, 1).commit(1).append(List.of()));
    member.append(from(2).term(2).after(1, 1).commit(1).entriesOfTerms(2));
    assertThat(member.role()).as("without what had let it in").isEqualTo(Role.LEARNER);
  }

  @Test
  void h49ARemovedReplicaIsAMemberAgainOnceItGetsTheEntryThatReaddsIt() {
    TestReplica removed = TestReplica.ofThree(3);
    removed.receive(new PreVoteReply(1, 3, 0, false, 1));
    assertThat(removed.role()).isEqualTo(Role.LEARNER);
    List<Entry> entries = List.of(membership(1, voters(1, 2)), membership(2, voters(1, 2, 3)));
    removed.receive(from(2).to(3).term(1).commit(2).append(entries));
    assertThat(removed.role()).isEqualTo(Role.FOLLOWER);
    assertThat(removed.status().membershipStatus()).isEqualTo(MembershipStatus.MEMBER);
    assertThat(only(sent(removed.tickAtDeadline()), PreVoteRequest.class)).isNotEmpty();
  }

  @Test
  void h49ALeaderBeingRemovedMayLeadAgainWhenNobodyElseCan() {
    // Found by a random schedule; see ReplicaState.mayCampaign.
    FakeLog log = FakeLog.ofVoters(1, 5);
    Membership in = new Membership(Set.of(3), Set.of(1, 5), Set.of(), Set.of());
    Membership out = new Membership(Set.of(4), Set.of(3), Set.of(), Set.of());
    log.append(List.of(membership(1, in), membership(2, voters(3)), membership(3, out)));
    log.append(List.of(membership(4, voters(4))));
    log.hardState = new HardState(1, 0);
    TestReplica removed = new TestReplica(3, log, TestReplica.OPTIONS);
    removed.winElection(4);
    assertThat(removed.role()).isEqualTo(Role.LEADER);
    removed.sync();
    removed.acknowledge(4, 5);
    assertThat(removed.role()).isEqualTo(Role.LEARNER);
    assertThat(removed.status().commitIndex()).isEqualTo(5);
  }

  @Test
  void truncatingAMembershipEntryRestoresThePreviousMembership() {
    TestReplica follower = TestReplica.ofThree(1);
    Entry entry = new Entry(1, 1, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(voters(1, 2)));
    follower.receive(from(2).to(1).term(1).append(List.of(entry)));
    assertThat(follower.status().membership()).isEqualTo(voters(1, 2));
    assertThat(only(follower.append(from(3).term(2).entriesOfTerms(2)), MembershipChanged.class))
        .containsExactly(new MembershipChanged(voters(1, 2, 3), 0));
  }
}
