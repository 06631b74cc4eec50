package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Effect.Send;
import dev.flotilla.raft.core.Effect.SendTiming;
import dev.flotilla.raft.core.Effect.TransferEnded;
import dev.flotilla.raft.core.Message.Heartbeat;
import dev.flotilla.raft.core.Message.TimeoutNow;
import dev.flotilla.raft.core.Message.VoteRequest;
import org.junit.jupiter.api.Test;

class LeadershipTransferTest {

  @Test
  void h51ATransferToACaughtUpTargetStartsAtOnceAndIsReported() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    assertThat(leader.step(new Input.TransferLeadership(3)))
        .containsExactly(new Send(new TimeoutNow(1, 3, 1, 1), SendTiming.IMMEDIATE));
    leader.receive(from(3).to(1).term(2).lastEntry(1, 1).transferVoteRequest());
    assertThat(leader.role()).isEqualTo(Role.FOLLOWER);
    leader.take();
    leader.receive(from(3).to(1).term(2).round(1).heartbeat());
    assertThat(leader.take()).contains(new TransferEnded(3, "transferred"));
  }

  @Test
  void aReconnectedFollowerOfAnIdleGroupCanLead() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.step(new Input.PeerUnreachable(2));
    leader.step(new Input.PeerUnreachable(3));
    assertThat(only(sent(leader.step(new Input.TransferLeadership(0))), TimeoutNow.class))
        .containsExactly(new TimeoutNow(1, 2, 1, 1));
  }

  @Test
  void h51ProposalsStopAndTheTargetIsBroughtLevelFirst() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.sync();
    leader.take();
    assertThat(leader.step(new Input.TransferLeadership(2))).isEmpty();
    assertThat(leader.propose(5))
        .containsExactly(new Effect.ProposalRefused(77, Refusal.TRANSFERRING));
    assertThat(sent(leader.acknowledge(2, 2))).containsExactly(new TimeoutNow(1, 2, 1, 2));
  }

  @Test
  void h51ATransferThatTakesTooLongIsGivenUpAndWorkGoesOn() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.step(new Input.TransferLeadership(2));
    long round = 0;
    for (int i = 0; i < 30 && leader.status().transferring(); i++) {
      leader.tickAtDeadline();
      for (Heartbeat beat : only(sent(leader.take()), Heartbeat.class)) {
        round = beat.round();
      }
      leader.receive(from(3).to(1).term(1).round(round).heartbeatReply());
    }
    assertThat(leader.role()).isEqualTo(Role.LEADER);
    assertThat(only(leader.propose(5), Effect.ProposalAccepted.class)).hasSize(1);
  }

  @Test
  void h51TimeoutNowIsRepeated() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.step(new Input.TransferLeadership(2));
    leader.take();
    leader.tickAtDeadline();
    assertThat(only(sent(leader.take()), TimeoutNow.class)).hasSize(1);
  }

  @Test
  void h51LosingLeadershipWithoutASuccessorDoesNotHang() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.step(new Input.TransferLeadership(2));
    leader.receive(from(2).to(1).term(2).lastEntry(1, 1).transferVoteRequest());
    leader.take();
    for (int i = 0; i < 10 && leader.status().transferring(); i++) {
      leader.tickAtDeadline();
    }
    assertThat(only(leader.take(), TransferEnded.class))
        .containsExactly(new TransferEnded(0, "timed out"));
  }

  @Test
  void h51TheTargetSkipsPreVoteAndRaisesItsTermAtOnce() {
    TestReplica target = TestReplica.ofThree(2);
    target.append(from(1).term(1).entriesOfTerms(1));
    target.write();
    assertThat(only(sent(target.receive(new TimeoutNow(1, 2, 1, 1))), VoteRequest.class))
        .containsExactly(
            from(2).to(1).term(2).lastEntry(1, 1).transferVoteRequest(),
            from(2).to(3).term(2).lastEntry(1, 1).transferVoteRequest());
    target.take();
    target.receive(from(1).to(2).term(1).round(9).commit(1).heartbeat());
    assertThat(target.role()).as("an old heartbeat changes nothing").isEqualTo(Role.CANDIDATE);
  }

  @Test
  void h51ATargetThatIsBehindDoesNotCampaign() {
    TestReplica target = TestReplica.ofThree(2);
    target.append(from(1).term(1).entriesOfTerms(1));
    assertThat(target.receive(new TimeoutNow(1, 2, 1, 2))).isEmpty();
    assertThat(target.receive(new TimeoutNow(1, 2, 0, 0))).isEmpty();
    assertThat(target.role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void theBestFollowerIsTheOneWithTheLongestLog() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.sync();
    leader.acknowledge(3, 2);
    leader.take();
    assertThat(leader.step(new Input.TransferLeadership(0)))
        .containsExactly(new Send(new TimeoutNow(1, 3, 1, 2), SendTiming.IMMEDIATE));
  }

  @Test
  void impossibleTransfersEndAtOnce() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    assertThat(leader.step(new Input.TransferLeadership(9)))
        .containsExactly(new TransferEnded(0, "node 9 is no voter"));
    assertThat(leader.step(new Input.TransferLeadership(1)))
        .containsExactly(new TransferEnded(1, "already the leader"));
    TestReplica follower = TestReplica.ofThree(1);
    assertThat(follower.step(new Input.TransferLeadership(2)))
        .containsExactly(new TransferEnded(0, "not the leader"));
    TestReplica alone = TestReplica.of(1, 1);
    alone.tickAtDeadline();
    alone.sync();
    alone.take();
    assertThat(alone.step(new Input.TransferLeadership(0)))
        .containsExactly(new TransferEnded(0, "no follower is fit to lead"));
  }
}
