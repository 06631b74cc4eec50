package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.MILLIS;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Effect.PersistHardState;
import dev.flotilla.raft.core.Effect.RoleChanged;
import dev.flotilla.raft.core.Effect.Send;
import dev.flotilla.raft.core.Effect.SendTiming;
import dev.flotilla.raft.core.Message.Heartbeat;
import dev.flotilla.raft.core.Message.HeartbeatReply;
import dev.flotilla.raft.core.Message.PreVoteReply;
import dev.flotilla.raft.core.Message.VoteReply;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ElectionTest {

  @Test
  void asksBeforeItCampaignsAndCampaignsBeforeItLeads() {
    TestReplica replica = TestReplica.ofThree(1);
    assertThat(replica.tickAtDeadline())
        .containsExactly(
            new Send(from(1).to(2).term(1).preVoteRequest(), SendTiming.AFTER_DURABLE),
            new Send(from(1).to(3).term(1).preVoteRequest(), SendTiming.AFTER_DURABLE),
            new RoleChanged(Role.PRE_CANDIDATE, 0, 0));
    assertThat(replica.receive(from(2).to(1).term(1).preVoteGranted()))
        .as("H11: requests wait for the vote for itself")
        .containsExactly(
            new PersistHardState(new HardState(1, 1)),
            new Send(from(1).to(2).term(1).voteRequest(), SendTiming.AFTER_DURABLE),
            new Send(from(1).to(3).term(1).voteRequest(), SendTiming.AFTER_DURABLE),
            new RoleChanged(Role.CANDIDATE, 1, 0));
    assertThat(replica.sync()).isEmpty();
    List<Effect> won = replica.receive(from(3).to(1).term(1).voteGranted());
    Entry noop = only(won, Effect.Append.class).getFirst().entries().getFirst();
    assertThat(noop.kind()).isEqualTo(EntryKind.NOOP);
    assertThat(won)
        .containsExactly(
            new Effect.Append(List.of(noop)),
            new Send(from(1).to(2).term(1).checksum(1).append(List.of(noop)), SendTiming.IMMEDIATE),
            new Send(from(1).to(3).term(1).checksum(1).append(List.of(noop)), SendTiming.IMMEDIATE),
            new RoleChanged(Role.LEADER, 1, 1));
  }

  @Test
  void aSingleVoterLeadsAndCommitsOnlyAfterItsWritesAreDurable() {
    TestReplica replica = TestReplica.of(1, 1);
    assertThat(replica.tickAtDeadline())
        .containsExactly(
            new PersistHardState(new HardState(1, 1)), new RoleChanged(Role.CANDIDATE, 1, 0));
    assertThat(only(replica.sync(), RoleChanged.class))
        .containsExactly(new RoleChanged(Role.LEADER, 1, 1));
    assertThat(replica.status().commitIndex()).isZero();
    replica.propose(10);
    assertThat(replica.sync()).containsExactly(new Effect.ApplyUpTo(2));
    assertThat(replica.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void h10AVoteLeavesOnlyAfterItIsWritten() {
    TestReplica replica = TestReplica.ofThree(1);
    assertThat(replica.receive(from(2).to(1).term(5).voteRequest()))
        .containsExactly(
            new PersistHardState(new HardState(5, 2)),
            new Send(from(1).to(2).term(5).voteGranted(), SendTiming.AFTER_DURABLE),
            new RoleChanged(Role.FOLLOWER, 5, 0));
  }

  @Test
  void h12AVoteIsKeptThroughStepDownRestartAndRepetition() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.receive(from(2).to(1).term(5).voteRequest());
    replica.write();
    assertThat(sent(replica.receive(from(3).to(1).term(5).lastEntry(9, 4).voteRequest())))
        .containsExactly(from(1).to(3).term(5).voteDenied());
    replica.restart(0);
    assertThat(sent(replica.receive(from(3).to(1).term(5).lastEntry(9, 4).voteRequest())))
        .containsExactly(from(1).to(3).term(5).voteDenied());
    assertThat(sent(replica.receive(from(2).to(1).term(5).voteRequest())))
        .containsExactly(from(1).to(2).term(5).voteGranted());
  }

  @Test
  void h12ADeposedLeaderKeepsItsVoteInTheSameTerm() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (int i = 0; i < 25 && leader.role() == Role.LEADER; i++) {
      leader.tickAtDeadline();
    }
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    assertThat(leader.status().vote()).isEqualTo(1);
    assertThat(sent(leader.receive(from(3).to(1).term(1).lastEntry(99, 1).voteRequest())))
        .containsExactly(from(1).to(3).term(1).voteDenied());
  }

  @Test
  void h13ATermIsWrittenBeforeItsEntries() {
    TestReplica replica = TestReplica.ofThree(1);
    List<Effect> effects = replica.append(from(2).term(5).entriesOfTerms(5));
    assertThat(effects.get(0)).isEqualTo(new PersistHardState(new HardState(5, 0)));
    assertThat(effects.get(1)).isInstanceOf(Effect.Append.class);
  }

  @Test
  void h14LogsAreComparedByTermFirstAndThenByIndex() {
    SplittableRandom random = new SplittableRandom(14);
    for (int i = 0; i < 500; i++) {
      long ownTerm = 1 + random.nextInt(4);
      int ownIndex = 1 + random.nextInt(4);
      FakeLog log = FakeLog.ofVoters(1, 2, 3);
      for (int index = 1; index < ownIndex; index++) {
        log.append(List.of(TestReplica.entry(index, 1)));
      }
      log.append(List.of(TestReplica.entry(ownIndex, ownTerm)));
      log.hardState = new HardState(ownTerm, 0);
      TestReplica replica = new TestReplica(1, log, TestReplica.OPTIONS);
      long term = 1 + random.nextInt(4);
      long index = random.nextInt(6);
      boolean upToDate = term > ownTerm || (term == ownTerm && index >= ownIndex);
      assertThat(
              sent(replica.receive(from(2).to(1).term(9).lastEntry(index, term).preVoteRequest())))
          .containsExactly(new PreVoteReply(1, 2, upToDate ? 9 : ownTerm, upToDate));
      assertThat(sent(replica.receive(from(2).to(1).term(9).lastEntry(index, term).voteRequest())))
          .containsExactly(new VoteReply(1, 2, 9, upToDate));
    }
  }

  @Test
  void h15APreCandidateForgetsItsLeaderAndSupportsOthers() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.receive(from(2).to(1).term(4).round(1).heartbeat());
    assertThat(sent(replica.receive(from(3).to(1).term(5).preVoteRequest())))
        .containsExactly(from(1).to(3).term(4).preVoteDenied());
    replica.tickAtDeadline();
    assertThat(replica.status().leader()).isZero();
    assertThat(sent(replica.receive(from(3).to(1).term(5).preVoteRequest())))
        .as("a grant carries the request's term")
        .containsExactly(from(1).to(3).term(5).preVoteGranted());
  }

  @Test
  void h15AHigherTermInARefusedPreVoteIsAdopted() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.tickAtDeadline();
    replica.receive(from(2).to(1).term(7).preVoteDenied());
    assertThat(replica.role()).isEqualTo(Role.FOLLOWER);
    assertThat(replica.term()).isEqualTo(7);
  }

  @Test
  void h15AStaleLeaderIsToldTheTerm() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.receive(from(3).to(1).term(6).voteRequest());
    HeartbeatReply told = from(1).to(2).term(6).heartbeatReply();
    assertThat(sent(replica.receive(from(2).to(1).term(4).round(9).heartbeat())))
        .containsExactly(told);
    assertThat(sent(replica.append(from(2).term(4).entriesOfTerms(4)))).containsExactly(told);
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.receive(from(2).to(1).term(6).heartbeatReply());
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    assertThat(leader.term()).isEqualTo(6);
  }

  @Test
  void h16ALeaderWithoutAQuorumFallsSilent() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    long start = leader.now;
    while (leader.role() == Role.LEADER) {
      leader.tickAtDeadline();
      assertThat(leader.now - start).isLessThan(1_200 * MILLIS);
    }
    leader.take();
    assertThat(sent(leader.propose(1))).isEmpty();
    leader.receive(new Message.AppendEntriesReply(2, 1, 1, false, 0, 5, 0, 0));
    assertThat(sent(leader.take())).isEmpty();
  }

  @Test
  void h16OneFollowerOfFiveDoesNotKeepALeaderAlive() {
    TestReplica leader = TestReplica.of(1, 1, 2, 3, 4, 5);
    leader.winElection(2, 3);
    for (int i = 0; i < 30 && leader.role() == Role.LEADER; i++) {
      leader.tickAtDeadline();
      List<Heartbeat> beats = only(sent(leader.take()), Heartbeat.class);
      if (!beats.isEmpty()) {
        leader.receive(from(2).to(1).term(1).round(beats.getFirst().round()).heartbeatReply());
      }
    }
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void h17LateAnswersToAPreVoteDoNotDisturbALeader() {
    TestReplica leader = TestReplica.leaderOfThree();
    leader.take();
    leader.receive(from(3).to(1).term(1).preVoteGranted());
    leader.receive(from(3).to(1).term(2).preVoteGranted());
    leader.receive(from(3).to(1).term(1).voteGranted());
    leader.receive(new Message.TimeoutNow(2, 1, 1, 0));
    assertThat(leader.take()).isEmpty();
    assertThat(leader.role()).isEqualTo(Role.LEADER);
  }

  @Test
  void anAnswerRepeatedByTheNetworkCountsOnce() {
    TestReplica replica = TestReplica.of(1, 1, 2, 3, 4, 5);
    replica.tickAtDeadline();
    replica.receive(from(2).to(1).term(1).preVoteGranted());
    replica.receive(from(2).to(1).term(1).preVoteGranted());
    replica.receive(from(9).to(1).term(1).preVoteGranted());
    assertThat(replica.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  void aFollowerOfALivingLeaderIgnoresCandidates() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.receive(from(2).to(1).term(4).round(1).heartbeat());
    replica.pass(499);
    assertThat(replica.receive(from(3).to(1).term(9).lastEntry(9, 9).voteRequest())).isEmpty();
    assertThat(sent(replica.receive(from(3).to(1).term(9).lastEntry(9, 9).transferVoteRequest())))
        .as("unless the leader itself sent them")
        .containsExactly(from(1).to(3).term(9).voteGranted());
  }

  @Test
  void aBrokenConnectionToTheLeaderShortensTheTimeoutAndAllowsPreVotes() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.receive(from(2).to(1).term(4).round(1).heartbeat());
    replica.step(new Input.PeerUnreachable(3));
    assertThat(replica.core.nextDeadlineNanos() - replica.now).isGreaterThanOrEqualTo(500 * MILLIS);
    replica.step(new Input.PeerUnreachable(2));
    assertThat(replica.core.nextDeadlineNanos() - replica.now).isLessThan(150 * MILLIS);
    assertThat(sent(replica.receive(from(3).to(1).term(5).preVoteRequest())))
        .containsExactly(from(1).to(3).term(5).preVoteGranted());
    replica.receive(from(2).to(1).term(4).round(2).heartbeat());
    assertThat(sent(replica.receive(from(3).to(1).term(5).preVoteRequest())))
        .as("a sign of life restores it")
        .containsExactly(from(1).to(3).term(4).preVoteDenied());
  }

  @Test
  void h4ALeasePromiseOutlivesABrokenConnectionAndARestart() {
    TestReplica replica = new TestReplica(1, FakeLog.ofVoters(1, 2, 3), TestReplica.options(true));
    assertThat(replica.receive(from(3).to(1).term(9).lastEntry(9, 9).voteRequest()))
        .as("what was promised before the start is not known")
        .isEmpty();
    replica.pass(500);
    replica.receive(from(2).to(1).term(4).round(1).heartbeat());
    replica.step(new Input.PeerUnreachable(2));
    assertThat(replica.core.nextDeadlineNanos() - replica.now).isGreaterThanOrEqualTo(500 * MILLIS);
    assertThat(replica.receive(from(3).to(1).term(9).lastEntry(9, 9).voteRequest())).isEmpty();
    replica.pass(500);
    assertThat(sent(replica.receive(from(3).to(1).term(9).lastEntry(9, 9).voteRequest())))
        .containsExactly(from(1).to(3).term(9).voteGranted());
  }

  @Test
  void h28AFollowerThatSleptListensBeforeItCampaigns() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.receive(from(2).to(1).term(4).round(1).heartbeat());
    replica.pass(10_000);
    assertThat(replica.tick()).isEmpty();
    assertThat(replica.role()).isEqualTo(Role.FOLLOWER);
    replica.tickAtDeadline();
    assertThat(replica.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  void h29HeartbeatsKeepTheirPhaseHoweverLateTheTicksAre() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    long first = leader.core.nextDeadlineNanos();
    leader.now = first + 7 * MILLIS;
    leader.tick();
    assertThat(leader.core.nextDeadlineNanos()).isEqualTo(first + 50 * MILLIS);
    leader.now = first + 163 * MILLIS;
    leader.tick();
    assertThat(leader.core.nextDeadlineNanos()).isEqualTo(first + 200 * MILLIS);
  }

  /**
   * Heartbeats with the same phase share one message per peer. A single phase for all groups would
   * cause bursts.
   */
  @Test
  void h29TheGroupsOfANodeShareAFewPhases() {
    Set<Long> phases = new TreeSet<>();
    for (int group = 0; group < 64; group++) {
      TestReplica leader = TestReplica.ofSeed(group);
      leader.now += 7 * group * MILLIS;
      leader.winElection(2);
      long next = leader.core.nextDeadlineNanos();
      assertThat(next).isBetween(leader.now + 1, leader.now + 50 * MILLIS);
      phases.add(next % (50 * MILLIS));
    }
    assertThat(phases).hasSize(4);
  }

  @Test
  void h47ALearnerAnswersVotesButNeverCampaigns() {
    FakeLog log =
        new FakeLog(
            new SnapshotMeta(0, 0, new Membership(Set.of(1, 2), Set.of(), Set.of(3), Set.of())));
    TestReplica learner = new TestReplica(3, log, TestReplica.OPTIONS);
    assertThat(learner.role()).isEqualTo(Role.LEARNER);
    assertThat(learner.core.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(sent(learner.receive(from(2).to(3).term(3).voteRequest())))
        .containsExactly(from(3).to(2).term(3).voteGranted());
    learner.receive(from(2).to(3).term(3).round(1).heartbeat());
    assertThat(learner.receive(new Message.TimeoutNow(2, 3, 3, 0))).isEmpty();
  }

  @Test
  void messagesForAnotherNodeAreDropped() {
    TestReplica replica = TestReplica.ofThree(1);
    assertThat(replica.receive(from(2).to(3).term(9).lastEntry(9, 9).voteRequest())).isEmpty();
    assertThat(replica.term()).isZero();
  }
}
