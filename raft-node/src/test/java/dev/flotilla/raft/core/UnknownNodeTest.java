package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.Heartbeat;
import dev.flotilla.raft.core.Message.HeartbeatReply;
import dev.flotilla.raft.core.Message.PreVoteReply;
import dev.flotilla.raft.core.Message.TimeoutNow;
import dev.flotilla.raft.core.Message.VoteReply;
import dev.flotilla.raft.core.Message.VoteRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that messages from a non-member cannot harm the group. */
class UnknownNodeTest {
  private static final int OUTSIDER = 99;

  @Test
  void itCannotDeposeALeader() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (long term : new long[] {1, 2, 1L << 40, Long.MAX_VALUE}) {
      leader.receive(new Heartbeat(OUTSIDER, 1, term, 1, 0));
      leader.receive(new AppendEntries(OUTSIDER, 1, term, 0, 0, 0, 0, List.of()));
      leader.receive(new VoteRequest(OUTSIDER, 1, term, 99, 1, true));
      leader.receive(new HeartbeatReply(OUTSIDER, 1, term, 1));
      leader.receive(new VoteReply(OUTSIDER, 1, term, false));
      leader.receive(new PreVoteReply(OUTSIDER, 1, term, false, 99));
    }
    assertThat(leader.role()).isEqualTo(Role.LEADER);
    assertThat(leader.term()).isEqualTo(1);
  }

  @Test
  void itCannotTakeAFollowerFromItsLeader() {
    TestReplica follower = TestReplica.of(1, 1, 2, 3);
    follower.append(2, 1, 0, 0, 0, 1);
    follower.receive(new Heartbeat(OUTSIDER, 1, 1, 1, 1));
    follower.receive(new Heartbeat(OUTSIDER, 1, 7, 1, 1));
    follower.receive(new VoteRequest(OUTSIDER, 1, 7, 99, 6, true));
    follower.receive(new TimeoutNow(OUTSIDER, 1, 1, 0));
    assertThat(follower.status().leader()).isEqualTo(2);
    assertThat(follower.term()).isEqualTo(1);
    assertThat(follower.status().commitIndex()).isZero();
  }

  @Test
  void itIsFollowedWhenThereIsNoLeaderButGivesWayToAMember() {
    TestReplica follower = TestReplica.of(1, 1, 2, 3);
    follower.append(2, 1, 0, 0, 1, 1, 1);
    follower.sync();
    follower.tickAtDeadline();
    follower.receive(new Heartbeat(OUTSIDER, 1, 2, 1, 2));
    assertThat(follower.status().leader()).as("it may have joined").isEqualTo(OUTSIDER);
    assertThat(follower.status().commitIndex()).as("no proof of that yet").isEqualTo(1);
    follower.append(OUTSIDER, 2, 0, 0, 0, 2);
    assertThat(follower.status().lastIndex()).as("entry 1 is committed").isEqualTo(2);

    follower.receive(new Heartbeat(3, 1, 2, 1, 2));
    assertThat(follower.status().leader()).isEqualTo(3);
    assertThat(follower.status().commitIndex()).isEqualTo(2);
    assertThatThrownBy(() -> follower.receive(new Heartbeat(2, 1, 2, 1, 2)))
        .as("two members")
        .hasMessageContaining("two leaders in term 2");
  }

  @Test
  void itCannotTellAReplicaThatItWasRemoved() {
    TestReplica replica = TestReplica.of(1, 1, 2, 3);
    replica.tickAtDeadline();
    replica.receive(new PreVoteReply(OUTSIDER, 1, 0, false, Long.MAX_VALUE));
    assertThat(replica.status().membershipStatus()).isEqualTo(MembershipStatus.MEMBER);
    assertThat(sent(replica.tickAtDeadline())).as("it campaigns").isNotEmpty();
  }

  @Test
  void itsSnapshotIsNotInstalled() {
    TestReplica follower = TestReplica.of(1, 1, 2, 3);
    follower.append(2, 1, 0, 0, 0, 1);
    SnapshotMeta forged = new SnapshotMeta(1_000, 1, TestReplica.voters(OUTSIDER));
    assertThat(follower.step(new Input.SnapshotReceived(OUTSIDER, 1, forged))).isEmpty();
    assertThat(follower.status().lastIndex()).isEqualTo(1);
  }

  @Test
  void itCannotStopAReplicaThatWaitsToJoin() {
    TestReplica joining = TestReplica.of(4);
    joining.receive(new Heartbeat(OUTSIDER, 4, 1, 1, 1_000));
    joining.receive(new Heartbeat(2, 4, 1, 1, 0));
    joining.pass(1_000);
    joining.receive(new Heartbeat(2, 4, 1, 1, 0));
    assertThat(joining.status().leader()).isEqualTo(2);
  }

  @Test
  void noMessageUsesUpTheTerms() {
    TestReplica follower = TestReplica.of(1, 1, 2, 3);
    follower.receive(new Heartbeat(2, 1, Long.MAX_VALUE, 1, 0));
    assertThat(follower.term()).isEqualTo(RaftCore.MAX_TERM_STEP);
    follower.receive(new VoteRequest(2, 1, Long.MAX_VALUE, 0, 0, false));
    assertThat(follower.term()).isEqualTo(2 * RaftCore.MAX_TERM_STEP);
  }

  @Test
  void aReplicaFindsBackToAGroupThatIsFarAhead() {
    long term = 5 * RaftCore.MAX_TERM_STEP + 3;
    for (TestReplica behind : List.of(TestReplica.of(1, 1, 2, 3), TestReplica.of(1))) {
      for (int i = 0; i < 6; i++) {
        behind.receive(new Heartbeat(2, 1, term, 1, 0));
      }
      assertThat(behind.term()).isEqualTo(term);
      assertThat(behind.status().leader()).isEqualTo(2);
    }
  }
}
