package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.core.Message.PreVoteReply;
import dev.flotilla.raft.core.Message.TimeoutNow;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that messages from a non-member cannot harm the group. */
class UnknownNodeTest {
  private static final int OUTSIDER = 99;

  @Test
  void anUnknownNodeCannotDeposeALeader() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (long term : new long[] {1, 2, 1L << 40, Long.MAX_VALUE}) {
      leader.receive(from(OUTSIDER).to(1).term(term).round(1).heartbeat());
      leader.receive(from(OUTSIDER).to(1).term(term).append(List.of()));
      leader.receive(from(OUTSIDER).to(1).term(term).lastEntry(99, 1).transferVoteRequest());
      leader.receive(from(OUTSIDER).to(1).term(term).round(1).heartbeatReply());
      leader.receive(from(OUTSIDER).to(1).term(term).voteDenied());
      leader.receive(new PreVoteReply(OUTSIDER, 1, term, false, 99));
    }
    assertThat(leader.role()).isEqualTo(Role.LEADER);
    assertThat(leader.term()).isEqualTo(1);
  }

  @Test
  void anUnknownNodeCannotTakeAFollowerFromItsLeader() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).entriesOfTerms(1));
    follower.receive(from(OUTSIDER).to(1).term(1).round(1).commit(1).heartbeat());
    follower.receive(from(OUTSIDER).to(1).term(7).round(1).commit(1).heartbeat());
    follower.receive(from(OUTSIDER).to(1).term(7).lastEntry(99, 6).transferVoteRequest());
    follower.receive(new TimeoutNow(OUTSIDER, 1, 1, 0));
    assertThat(follower.status().leader()).isEqualTo(2);
    assertThat(follower.term()).isEqualTo(1);
    assertThat(follower.status().commitIndex()).isZero();
  }

  @Test
  void anUnknownLeaderIsFollowedOnlyUntilAMemberLeads() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).commit(1).entriesOfTerms(1, 1));
    follower.sync();
    follower.tickAtDeadline();
    follower.receive(from(OUTSIDER).to(1).term(2).round(1).commit(2).heartbeat());
    assertThat(follower.status().leader()).as("it may have joined").isEqualTo(OUTSIDER);
    assertThat(follower.status().commitIndex()).as("no proof of that yet").isEqualTo(1);
    follower.append(from(OUTSIDER).term(2).entriesOfTerms(2));
    assertThat(follower.status().lastIndex()).as("entry 1 is committed").isEqualTo(2);

    follower.receive(from(3).to(1).term(2).round(1).commit(2).heartbeat());
    assertThat(follower.status().leader()).isEqualTo(3);
    assertThat(follower.status().commitIndex()).isEqualTo(2);
    assertThatThrownBy(() -> follower.receive(from(2).to(1).term(2).round(1).commit(2).heartbeat()))
        .as("two members")
        .hasMessageContaining("two leaders in term 2");
  }

  @Test
  void aRemovalNoticeFromAnUnknownNodeIsIgnored() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.tickAtDeadline();
    replica.receive(new PreVoteReply(OUTSIDER, 1, 0, false, Long.MAX_VALUE));
    assertThat(replica.status().membershipStatus()).isEqualTo(MembershipStatus.MEMBER);
    assertThat(sent(replica.tickAtDeadline())).as("it campaigns").isNotEmpty();
  }

  @Test
  void aSnapshotFromAnUnknownNodeIsNotInstalled() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).entriesOfTerms(1));
    SnapshotMeta forged = new SnapshotMeta(1_000, 1, TestReplica.voters(OUTSIDER));
    assertThat(follower.step(new Input.SnapshotReceived(OUTSIDER, 1, forged))).isEmpty();
    assertThat(follower.status().lastIndex()).isEqualTo(1);
  }

  @Test
  void anUnknownNodeCannotStopAJoiningReplica() {
    TestReplica joining = TestReplica.of(4);
    joining.receive(from(OUTSIDER).to(4).term(1).round(1).commit(1_000).heartbeat());
    joining.receive(from(2).to(4).term(1).round(1).heartbeat());
    joining.pass(1_000);
    joining.receive(from(2).to(4).term(1).round(1).heartbeat());
    assertThat(joining.status().leader()).isEqualTo(2);
  }

  @Test
  void oneMessageRaisesTheTermByAtMostTheMaximumStep() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.receive(from(2).to(1).term(Long.MAX_VALUE).round(1).heartbeat());
    assertThat(follower.term()).isEqualTo(RaftCore.MAX_TERM_STEP);
    follower.receive(from(2).to(1).term(Long.MAX_VALUE).voteRequest());
    assertThat(follower.term()).isEqualTo(2 * RaftCore.MAX_TERM_STEP);
  }

  @Test
  void aReplicaCatchesUpWithAMuchHigherTermInSteps() {
    long term = 5 * RaftCore.MAX_TERM_STEP + 3;
    for (TestReplica behind : List.of(TestReplica.ofThree(1), TestReplica.of(1))) {
      for (int i = 0; i < 6; i++) {
        behind.receive(from(2).to(1).term(term).round(1).heartbeat());
      }
      assertThat(behind.term()).isEqualTo(term);
      assertThat(behind.status().leader()).isEqualTo(2);
    }
  }
}
