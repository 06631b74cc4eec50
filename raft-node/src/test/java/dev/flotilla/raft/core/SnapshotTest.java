package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.MILLIS;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static dev.flotilla.raft.core.TestReplica.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.core.Effect.Compacted;
import dev.flotilla.raft.core.Effect.InstallSnapshot;
import dev.flotilla.raft.core.Effect.Send;
import dev.flotilla.raft.core.Effect.SendTiming;
import dev.flotilla.raft.core.Effect.SnapshotNeeded;
import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.Heartbeat;
import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotTest {
  private static final SnapshotMeta AT_TEN = new SnapshotMeta(10, 2, voters(1, 2, 3, 4));

  /**
   * Returns a leader of {1,2,3} that has committed entries 1..5 with node 2 and compacted its log
   * to index 5. Node 3 has acknowledged nothing.
   */
  private static TestReplica leaderWithALostFollower() {
    TestReplica leader = TestReplica.leaderOfThree();
    leader.sync();
    leader.acknowledge(2, 1);
    for (int i = 0; i < 4; i++) {
      leader.propose(5);
    }
    leader.sync();
    leader.acknowledge(2, 5);
    leader.step(new Input.Applied(5));
    leader.step(new Input.Compact(5));
    leader.write();
    leader.take();
    return leader;
  }

  /** Both followers answer a heartbeat. Node 3 answers no probe, so the leader sends it again. */
  private static void heartbeatRound(TestReplica leader) {
    leader.tickAtDeadline();
    Heartbeat beat = only(sent(leader.take()), Heartbeat.class).getLast();
    leader.receive(from(3).to(1).term(1).round(beat.round()).heartbeatReply());
    leader.receive(from(2).to(1).term(1).round(beat.round()).heartbeatReply());
  }

  @Test
  void theLogIsCompactedUpToWhatTheStateCovers() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.sync();
    leader.acknowledge(2, 2);
    leader.step(new Input.Applied(2));
    int chain = leader.core.checksumAt(2);
    assertThat(leader.step(new Input.Compact(9)))
        .as("never beyond what was announced")
        .containsExactly(new Compacted(new SnapshotMeta(2, 1, chain, voters(1, 2, 3))));
    leader.write();
    assertThat(leader.step(new Input.Compact(1))).isEmpty();
    leader.propose(5);
    assertThat(only(sent(leader.take()), AppendEntries.class).getLast().prevTerm()).isEqualTo(1);
  }

  @Test
  void aFollowerBehindTheLogIsSentASnapshotOnce() {
    TestReplica leader = leaderWithALostFollower();
    heartbeatRound(leader);
    assertThat(only(leader.take(), SnapshotNeeded.class)).containsExactly(new SnapshotNeeded(3));
    assertThat(only(leader.propose(5), SnapshotNeeded.class)).isEmpty();
    assertThat(leader.status().peers().getLast().state()).isEqualTo("snapshot");
    assertThat(only(sent(leader.tickAtDeadline()), Heartbeat.class))
        .as("heartbeats go on meanwhile")
        .hasSize(2);
  }

  @Test
  void replicationGoesOnWhenTheReplicaAcknowledgesTheSnapshot() {
    TestReplica leader = leaderWithALostFollower();
    heartbeatRound(leader);
    leader.propose(5);
    leader.take();
    leader.step(new Input.SnapshotSent(3, true, 5));
    leader.acknowledge(3, 5);
    AppendEntries next = only(sent(leader.take()), AppendEntries.class).getLast();
    assertThat(next.prevIndex()).isEqualTo(5);
    assertThat(leader.status().peers().getLast().state()).isEqualTo("replicate");
  }

  @Test
  void h43TheLeaderProbesAtTheSnapshotIndexIfItsAcknowledgementIsLost() {
    TestReplica leader = leaderWithALostFollower();
    heartbeatRound(leader);
    leader.propose(5);
    leader.step(new Input.SnapshotSent(3, true, 5));
    leader.take();
    heartbeatRound(leader);
    AppendEntries probe =
        only(sent(leader.take()), AppendEntries.class).stream()
            .filter(request -> request.to() == 3)
            .findFirst()
            .orElseThrow();
    assertThat(probe.prevIndex()).isEqualTo(5);
  }

  @Test
  void h43AFailedTransferIsTriedAgainAfterAWhileAndOnlyWithALivingFollower() {
    TestReplica leader = leaderWithALostFollower();
    heartbeatRound(leader);
    leader.take();
    leader.step(new Input.SnapshotSent(3, false, 5));
    assertThat(only(leader.take(), SnapshotNeeded.class)).isEmpty();
    long retryNanos = TestReplica.OPTIONS.electionTimeoutMinNanos();
    int again = 0;
    long start = leader.now;
    while (again == 0) {
      heartbeatRound(leader);
      again = only(leader.take(), SnapshotNeeded.class).size();
      assertThat(leader.now - start).isLessThan(retryNanos + 200 * MILLIS);
    }
    assertThat(leader.now - start).isGreaterThan(retryNanos - 100 * MILLIS);
  }

  @Test
  void h43TheLogAfterASnapshotUnderWayIsKeptButNotForEver() {
    TestReplica leader = leaderWithALostFollower();
    heartbeatRound(leader);
    leader.propose(5);
    leader.sync();
    leader.acknowledge(2, 6);
    leader.step(new Input.Applied(6));
    leader.take();
    assertThat(leader.step(new Input.Compact(6))).isEmpty();
    leader.pass(ReplicationPlan.PIN_NANOS / MILLIS);
    heartbeatRound(leader);
    heartbeatRound(leader);
    assertThat(leader.status().base().index()).isEqualTo(6);
  }

  @Test
  void h43TheLogIsKeptLongerForASnapshotThatTakesLonger() {
    TestReplica leader = leaderWithALostFollower();
    heartbeatRound(leader);
    leader.propose(5);
    leader.sync();
    leader.acknowledge(2, 6);
    leader.step(new Input.Applied(6));
    leader.take();
    leader.step(new Input.Compact(6, 300_000_000_000L, true, false));
    leader.pass(300_000);
    heartbeatRound(leader);
    heartbeatRound(leader);
    assertThat(leader.status().base().index()).isEqualTo(5);
    leader.pass(ReplicationPlan.PIN_NANOS / MILLIS);
    heartbeatRound(leader);
    heartbeatRound(leader);
    assertThat(leader.status().base().index()).isEqualTo(6);
  }

  @Test
  void h43EveryProgressStateHasADefinedNextSend() {
    long baseIndex = 5;
    long lastIndex = 9;
    long nowNanos = 50;
    SnapshotMeta base = new SnapshotMeta(baseIndex, 1, voters(1, 2, 3));
    for (Progress.State state : Progress.State.values()) {
      for (long match = 0; match <= lastIndex; match++) {
        for (long next = match + 1; next <= lastIndex + 1; next++) {
          for (boolean paused : new boolean[] {false, true}) {
            for (boolean waiting : new boolean[] {false, true}) {
              Progress progress = new Progress(2, 0, next, TestReplica.OPTIONS, 0);
              progress.state = state;
              progress.matchIndex = match;
              progress.paused = paused;
              progress.snapshotRetryNanos = waiting ? 2 * nowNanos : Progress.NEVER;
              ReplicationPlan.Next expected;
              if (state == Progress.State.SNAPSHOT || paused) {
                expected = ReplicationPlan.Next.WAIT;
              } else if (next <= baseIndex) {
                expected = waiting ? ReplicationPlan.Next.WAIT : ReplicationPlan.Next.SNAPSHOT;
              } else if (state == Progress.State.PROBE) {
                expected =
                    match == lastIndex ? ReplicationPlan.Next.WAIT : ReplicationPlan.Next.APPEND;
              } else {
                expected =
                    next > lastIndex ? ReplicationPlan.Next.WAIT : ReplicationPlan.Next.APPEND;
              }
              assertThat(ReplicationPlan.next(progress, base, lastIndex, nowNanos))
                  .isEqualTo(expected);
            }
          }
        }
      }
    }
  }

  // --- follower ---

  private static TestReplica follower() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).commit(1).entriesOfTerms(1, 1, 1));
    follower.sync();
    follower.take();
    return follower;
  }

  @Test
  void h42ASnapshotIsAcknowledgedAfterItsBaseIsWritten() {
    TestReplica follower = follower();
    follower.receive(from(2).to(1).term(2).round(1).heartbeat());
    follower.take();
    assertThat(follower.step(new Input.SnapshotReceived(2, 2, AT_TEN)))
        .containsExactly(
            new InstallSnapshot(AT_TEN),
            new Send(from(1).to(2).term(2).appendedUpTo(10), SendTiming.AFTER_DURABLE),
            new Effect.MembershipChanged(AT_TEN.membership(), 10));
    assertThat(follower.status().lastTerm()).isEqualTo(2);
    assertThat(follower.status().commitIndex()).isEqualTo(10);
  }

  @Test
  void h40ASnapshotReplacesEveryMembershipNewerOnesToo() {
    TestReplica follower = TestReplica.ofThree(1);
    Entry newer = new Entry(12, 1, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(voters(1, 9)));
    follower.append(from(2).term(1).entriesOfTerms(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1));
    follower.receive(from(2).to(1).term(1).after(11, 1).append(List.of(newer)));
    assertThat(follower.status().membership()).isEqualTo(voters(1, 9));
    follower.step(new Input.SnapshotReceived(3, 3, AT_TEN));
    assertThat(follower.status().membership()).isEqualTo(AT_TEN.membership());
    assertThat(follower.status().lastIndex()).isEqualTo(10);
    follower.write();
    follower.restart(10);
    assertThat(follower.status().membership()).isEqualTo(AT_TEN.membership());
  }

  /**
   * A log that was reset after corruption has lost the membership at its base, so a snapshot taken
   * there has an empty membership.
   */
  @Test
  void h40SnapshotWithoutMembersLeavesReplicaPassive() {
    TestReplica follower = follower();
    SnapshotMeta blank = new SnapshotMeta(10, 2, Membership.EMPTY);
    follower.receive(from(2).to(1).term(2).round(1).heartbeat());
    follower.step(new Input.SnapshotReceived(2, 2, blank));
    follower.write();
    follower.take();
    assertThat(follower.core.nextDeadlineNanos()).as("never campaigns").isEqualTo(Long.MAX_VALUE);
    assertThat(sent(follower.receive(from(3).to(1).term(3).lastEntry(20, 2).transferVoteRequest())))
        .containsExactly(from(1).to(3).term(3).voteDenied());

    Entry named =
        new Entry(11, 2, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(voters(1, 2, 3)));
    follower.receive(from(3).to(1).term(3).after(10, 2).commit(10).append(List.of(named)));
    follower.sync();
    follower.take();
    assertThat(follower.status().membership()).isEqualTo(voters(1, 2, 3));
    assertThat(follower.core.nextDeadlineNanos()).isLessThan(Long.MAX_VALUE);
    assertThat(sent(follower.receive(from(2).to(1).term(4).lastEntry(20, 3).transferVoteRequest())))
        .containsExactly(from(1).to(2).term(4).voteGranted());
  }

  @Test
  void h41AnOldSnapshotOnlyTellsTheLeaderWhereTheReplicaIs() {
    TestReplica follower = follower();
    follower.receive(from(2).to(1).term(1).round(1).commit(3).heartbeat());
    follower.take();
    SnapshotMeta old = new SnapshotMeta(2, 1, voters(1, 2, 3));
    assertThat(follower.step(new Input.SnapshotReceived(2, 1, old)))
        .containsExactly(new Send(from(1).to(2).term(1).appendedUpTo(3), SendTiming.AFTER_DURABLE));
  }

  @Test
  void h41ASnapshotThatContradictsWhatIsCommittedIsRefused() {
    TestReplica follower = follower();
    follower.receive(from(2).to(1).term(1).round(1).commit(3).heartbeat());
    follower.take();
    SnapshotMeta foreign = new SnapshotMeta(2, 7, voters(1, 2, 3));
    assertThat(follower.step(new Input.SnapshotReceived(2, 1, foreign))).isEmpty();
  }

  @Test
  void h41ASnapshotTheLogAlreadyContainsOnlyMovesTheCommitIndex() {
    TestReplica follower = follower();
    SnapshotMeta inside = new SnapshotMeta(3, 1, voters(1, 2, 3));
    assertThat(follower.step(new Input.SnapshotReceived(2, 1, inside)))
        .containsExactly(
            new Send(from(1).to(2).term(1).appendedUpTo(3), SendTiming.AFTER_DURABLE),
            new Effect.ApplyUpTo(3));
    assertThat(follower.status().base().index()).isZero();
  }

  @Test
  void aLeaderIgnoresAReceivedSnapshot() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    assertThat(leader.step(new Input.SnapshotReceived(2, 1, AT_TEN))).isEmpty();
    assertThat(leader.role()).isEqualTo(Role.LEADER);
  }

  // --- recovery ---

  @Test
  void aRestartFindsTermsMembershipsAndCommitAgain() {
    FakeLog log = new FakeLog(AT_TEN);
    for (int i = 11; i <= 40; i++) {
      log.append(List.of(TestReplica.entry(i, 2 + i / 20)));
    }
    log.append(
        List.of(new Entry(41, 4, EntryKind.MEMBERSHIP, 0, MembershipCodec.encode(voters(1, 2)))));
    log.hardState = new HardState(6, 2);
    TestReplica replica = new TestReplica(1, log, TestReplica.OPTIONS);
    replica.restart(25);
    CoreStatus status = replica.status();
    assertThat(status.term()).isEqualTo(6);
    assertThat(status.vote()).isEqualTo(2);
    assertThat(status.commitIndex()).isEqualTo(25);
    assertThat(status.durableIndex()).isEqualTo(41);
    assertThat(status.lastTerm()).isEqualTo(4);
    assertThat(status.membership()).isEqualTo(voters(1, 2));
  }

  @Test
  void h9h36RecoveryBelowTheBaseAppliesNothingBeforeTheSnapshot() {
    FakeLog log = new FakeLog(AT_TEN);
    log.hardState = new HardState(2, 0);
    TestReplica replica = new TestReplica(1, log, TestReplica.OPTIONS);
    replica.restart(3);
    assertThat(replica.status().commitIndex()).isEqualTo(10);
    assertThat(replica.status().appliedIndex()).isEqualTo(10);
  }

  @Test
  void h27ALogShorterThanTheStateIsRefused() {
    FakeLog log = new FakeLog(AT_TEN);
    log.hardState = new HardState(2, 0);
    TestReplica replica = new TestReplica(1, log, TestReplica.OPTIONS);
    assertThatThrownBy(() -> replica.restart(11))
        .hasMessageContaining("part of the log is missing");
  }

  @Test
  void h13ALogAheadOfTheTermIsRefused() {
    FakeLog log = new FakeLog(AT_TEN);
    log.hardState = new HardState(1, 0);
    assertThatThrownBy(() -> new TestReplica(1, log, TestReplica.OPTIONS))
        .hasMessageContaining("last term remembered");
  }

  @Test
  void h9NothingIsCalledAppliedBeforeItWasAnnounced() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    assertThatThrownBy(() -> leader.step(new Input.Applied(2)))
        .hasMessageContaining("was announced");
  }
}
