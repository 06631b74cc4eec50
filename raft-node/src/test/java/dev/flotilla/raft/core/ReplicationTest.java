package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.core.Effect.Send;
import dev.flotilla.raft.core.Effect.SendTiming;
import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReplicationTest {

  // --- leader ---

  @Test
  void entriesLeaveInParallelWithTheLeadersOwnWrite() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    List<Effect> effects = leader.propose(5);
    Entry entry = only(effects, Effect.Append.class).getFirst().entries().getFirst();
    assertThat(entry.stampMillis()).isEqualTo(1_234);
    int chain = leader.core.checksumAt(1);
    List<Entry> sent = List.of(entry);
    assertThat(effects)
        .containsExactly(
            new Effect.Append(sent),
            new Effect.ProposalAccepted(77, 2, 1),
            new Send(
                from(1).to(2).term(1).after(1, 1).checksum(chain).commit(1).append(sent),
                SendTiming.IMMEDIATE),
            new Send(
                from(1).to(3).term(1).after(1, 1).checksum(chain).commit(1).append(sent),
                SendTiming.IMMEDIATE));
  }

  @Test
  void theLeaderCountsItselfOnlyOnceItsEntryIsDurable() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    assertThat(leader.acknowledge(2, 2)).isEmpty();
    assertThat(leader.status().commitIndex()).isEqualTo(1);
    assertThat(leader.sync()).containsExactly(new Effect.ApplyUpTo(2));
  }

  @Test
  void applyingWaitsForTheLeadersDiskButCommittingDoesNot() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.acknowledge(2, 2);
    assertThat(leader.acknowledge(3, 2)).isEmpty();
    assertThat(leader.status().commitIndex()).isEqualTo(2);
    assertThat(leader.sync()).containsExactly(new Effect.ApplyUpTo(2));
  }

  @Test
  void h22AnEntryOfAnEarlierTermIsNotCommittedByCounting() {
    FakeLog log = FakeLog.ofVoters(1, 2, 3);
    log.append(List.of(TestReplica.entry(1, 1), TestReplica.entry(2, 2)));
    log.hardState = new HardState(3, 0);
    TestReplica leader = new TestReplica(1, log, TestReplica.OPTIONS);
    leader.winElection(2);
    leader.sync();
    leader.acknowledge(2, 2);
    leader.acknowledge(3, 2);
    assertThat(leader.status().commitIndex()).isZero();
    leader.acknowledge(2, 3);
    assertThat(leader.status().commitIndex()).isEqualTo(3);
  }

  @Test
  void h23AReportAboutAReplacedTailIsIgnored() {
    TestReplica replica = TestReplica.ofThree(1);
    replica.append(from(2).term(1).entriesOfTerms(1, 1, 1));
    replica.append(from(3).term(2).after(1, 1).entriesOfTerms(2, 2));
    replica.step(new Input.LogDurable(3, 1));
    assertThat(replica.status().durableIndex()).isZero();
    replica.step(new Input.LogDurable(1, 1));
    assertThat(replica.status().durableIndex()).isEqualTo(1);
    replica.step(new Input.LogDurable(3, 2));
    assertThat(replica.status().durableIndex()).isEqualTo(3);
    replica.step(new Input.LogDurable(2, 2));
    assertThat(replica.status().durableIndex()).as("reports out of order").isEqualTo(3);
  }

  @Test
  void h18AnswersOfEarlierTermsAreDropped() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.receive(from(2).to(1).term(2).round(1).heartbeat());
    leader.winElection(3);
    leader.sync();
    long end = leader.status().lastIndex();
    leader.receive(from(2).to(1).term(1).appendedUpTo(end));
    leader.receive(from(2).to(1).term(2).round(1).heartbeatReply());
    assertThat(leader.term()).isEqualTo(3);
    assertThat(leader.status().peers().getFirst().matchIndex()).isZero();
  }

  @Test
  void h18TheAnswerToAHeartbeatOfAnEarlierTermNamesNoRound() {
    // The deposed leader may have won the follower's term by the time the reply arrives, and would
    // mistake the old round number for a current one.
    TestReplica follower = TestReplica.ofThree(3);
    follower.receive(from(2).to(3).term(6).voteRequest());
    assertThat(sent(follower.receive(from(1).to(3).term(5).round(58).heartbeat())))
        .containsExactly(from(3).to(1).term(6).round(HeartbeatRounds.NO_ROUND).heartbeatReply());
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.step(new Input.Read(1, false));
    leader.take();
    leader.receive(from(2).to(1).term(1).round(HeartbeatRounds.NO_ROUND).heartbeatReply());
    assertThat(leader.take()).isEmpty();
  }

  @Test
  void h19HeartbeatsDoNotAdvanceTheMatchIndex() {
    TestReplica leader = TestReplica.leaderOfThree();
    leader.sync();
    leader.tickAtDeadline();
    leader.receive(from(2).to(1).term(1).round(1).heartbeatReply());
    leader.receive(from(3).to(1).term(1).round(1).heartbeatReply());
    assertThat(leader.status().commitIndex()).isZero();
    assertThat(leader.status().peers().getFirst().matchIndex()).isZero();
  }

  @Test
  void h20AHeartbeatCarriesNoMoreThanWhatTheFollowerMatches() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.sync();
    leader.acknowledge(2, 2);
    List<Heartbeat> beats = only(sent(leader.tickAtDeadline()), Heartbeat.class);
    assertThat(beats.get(0)).isEqualTo(from(1).to(2).term(1).round(1).commit(2).heartbeat());
    assertThat(beats.get(1)).isEqualTo(from(1).to(3).term(1).round(1).commit(1).heartbeat());
  }

  @Test
  void theWindowIsBoundedInNumberAndBytes() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (int i = 0; i < 6; i++) {
      leader.propose(10);
    }
    assertThat(only(sent(leader.take()), AppendEntries.class).stream().filter(m -> m.to() == 2))
        .as("four appends in flight")
        .hasSize(4);
    leader.acknowledge(2, 3);
    List<AppendEntries> more = only(sent(leader.take()), AppendEntries.class);
    assertThat(more).hasSize(1);
    assertThat(more.getFirst().entries()).as("the backlog in one").hasSize(2);

    TestReplica bytes = TestReplica.settledLeaderOfThree();
    List<AppendEntries> appends = new ArrayList<>();
    for (int index = 2; index <= 5; index++) {
      bytes.propose(1_500);
      appends.addAll(only(sent(bytes.take()), AppendEntries.class));
      bytes.sync();
      bytes.acknowledge(3, index);
    }
    assertThat(appends.stream().filter(m -> m.to() == 3)).hasSize(4);
    assertThat(appends.stream().filter(m -> m.to() == 2))
        .as("two appends fill the 3,000 bytes")
        .hasSize(2);
    bytes.step(new Input.PeerUnreachable(3));
    bytes.take();
    bytes.acknowledge(2, 3);
    assertThat(bytes.status().peers().getFirst().state()).isEqualTo("replicate");
  }

  @Test
  void aBacklogIsSentInPiecesOfBoundedSize() {
    TestReplica leader = TestReplica.leaderOfThree();
    leader.take();
    for (int i = 0; i < 12; i++) {
      leader.propose(100);
    }
    assertThat(sent(leader.take())).as("a probe is unanswered").isEmpty();
    leader.acknowledge(2, 1);
    List<AppendEntries> sent = only(sent(leader.take()), AppendEntries.class);
    assertThat(sent).extracting(request -> request.entries().size()).containsExactly(6, 6);
  }

  /** Returns a leader whose follower 2 has missed 2 MB of entries, and has just returned. */
  private static TestReplica leaderOfReturningFollower() {
    TestReplica leader = TestReplica.settledLeaderOfThree(RaftOptions.DEFAULT);
    leader.step(new Input.PeerUnreachable(2));
    for (int index = 2; index <= 201; index++) {
      leader.propose(10_000);
      leader.sync();
      leader.acknowledge(3, index);
    }
    new LogCache(leader.core).trim(0);
    leader.take();
    leader.acknowledge(2, 1);
    return leader;
  }

  private static List<Entry> entriesSentTo2(TestReplica leader) {
    return only(sent(leader.take()), AppendEntries.class).stream()
        .filter(append -> append.to() == 2)
        .flatMap(append -> append.entries().stream())
        .toList();
  }

  @Test
  void aFollowerCatchesUpFromTheDiskInSmallSteps() {
    TestReplica leader = leaderOfReturningFollower();

    long matchIndex = 1;
    while (matchIndex < 201) {
      List<Entry> step = entriesSentTo2(leader);
      assertThat(step).as("about 256 KiB").hasSizeBetween(1, 27);
      matchIndex = step.getLast().index();
      leader.acknowledge(2, matchIndex);
    }
  }

  @Test
  void aLaggingFollowerIsSentEntriesAtTwiceTheWriteRate() {
    TestReplica leader = leaderOfReturningFollower();
    leader.take();

    for (int index = 202; index <= 251; index++) {
      leader.propose(10_000);
      leader.sync();
      leader.acknowledge(3, index);
    }

    assertThat(entriesSentTo2(leader)).as("twice the 50 new entries").hasSize(100);
  }

  @Test
  void aFollowerCatchesUpAtFullSpeedIfCommitsNeedIt() {
    TestReplica leader = leaderOfReturningFollower();
    List<Entry> first = entriesSentTo2(leader);

    leader.step(new Input.PeerUnreachable(3));
    leader.acknowledge(2, first.getLast().index());

    assertThat(entriesSentTo2(leader)).hasSize(200 - first.size());
  }

  @Test
  void anEntryLargerThanAnAppendTravelsAlone() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(1_900);
    assertThat(only(sent(leader.take()), AppendEntries.class).getFirst().entries()).hasSize(1);
  }

  @Test
  void anAnswerToALaterRoundShowsThatAnAppendWasLost() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.take();
    leader.tickAtDeadline();
    leader.take();
    leader.receive(from(2).to(1).term(1).round(1).heartbeatReply());
    List<AppendEntries> again = only(sent(leader.take()), AppendEntries.class);
    assertThat(again).hasSize(1);
    assertThat(again.getFirst().prevIndex()).isEqualTo(1);
    assertThat(again.getFirst().entries()).hasSize(1);
    leader.receive(from(2).to(1).term(1).round(1).heartbeatReply());
    assertThat(leader.take()).as("but not the same round again").isEmpty();
  }

  @Test
  void anUnreachableFollowerIsProbedOnceItAnswersAgain() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.step(new Input.PeerUnreachable(2));
    assertThat(only(sent(leader.propose(5)), AppendEntries.class))
        .extracting(AppendEntries::to)
        .containsExactly(3);
    leader.tickAtDeadline();
    leader.take();
    leader.receive(from(2).to(1).term(1).round(1).heartbeatReply());
    assertThat(only(sent(leader.take()), AppendEntries.class))
        .extracting(AppendEntries::to)
        .containsExactly(2);
  }

  @Test
  void h24ALongDivergentTailIsSkippedATermAtATime() {
    // leader   1 1 3 3 3 5 5 5 5 5      follower 1 1 2 2 2 2 2 2 2 2 2 2
    FakeLog leaders = log(1, 1, 3, 3, 3, 5, 5, 5, 5, 5);
    leaders.hardState = new HardState(5, 0);
    FakeLog followers = log(1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2);
    followers.hardState = new HardState(5, 0);
    assertThat(roundTripsUntilMatched(leaders, followers)).isLessThanOrEqualTo(3);
  }

  @Test
  void h24AnyTwoLogsMeetInFewRoundTrips() {
    SplittableRandom random = new SplittableRandom(24);
    for (int i = 0; i < 300; i++) {
      long[] common = random.longs(random.nextInt(20), 1, 8).sorted().toArray();
      FakeLog leaders = log(withTail(random, common, 8));
      FakeLog followers = log(withTail(random, common, 9));
      leaders.hardState = new HardState(16, 0);
      followers.hardState = new HardState(16, 0);
      // One round trip for every term in which they may differ, at most.
      assertThat(roundTripsUntilMatched(leaders, followers)).isLessThanOrEqualTo(8);
    }
  }

  /** Two logs have no terms in common after the first difference: each term has one leader. */
  private static long[] withTail(SplittableRandom random, long[] common, long firstTerm) {
    LongStream tail =
        random.longs(random.nextInt(40), 0, 4).sorted().map(each -> firstTerm + 2 * each);
    return LongStream.concat(LongStream.of(common), tail).toArray();
  }

  private static FakeLog log(long... terms) {
    FakeLog log = FakeLog.ofVoters(1, 2, 3);
    for (int i = 0; i < terms.length; i++) {
      log.append(List.of(TestReplica.entry(i + 1, terms[i])));
    }
    return log;
  }

  private static int roundTripsUntilMatched(FakeLog leaders, FakeLog followers) {
    TestReplica leader = new TestReplica(1, leaders, TestReplica.OPTIONS);
    TestReplica follower = new TestReplica(2, followers, TestReplica.OPTIONS);
    leader.winElection(3);
    List<Message> toFollower = forNode(leader.take(), 2);
    for (int trips = 1; trips < 100; trips++) {
      for (Message message : toFollower) {
        if (message instanceof AppendEntries) {
          follower.receive(message);
        }
      }
      for (Message message : forNode(follower.take(), 1)) {
        leader.receive(message);
      }
      if (leader.status().peers().getFirst().matchIndex() >= 1
          && leader.status().peers().getFirst().state().equals("replicate")) {
        return trips;
      }
      toFollower = forNode(leader.take(), 2);
    }
    throw new AssertionError("the logs never met");
  }

  private static List<Message> forNode(List<Effect> effects, int node) {
    return sent(effects).stream().filter(message -> message.to() == node).toList();
  }

  @Test
  void h52AnUncommittedBacklogIsBoundedAndRecovers() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (int i = 0; i < 3; i++) {
      assertThat(only(leader.propose(600), Effect.ProposalAccepted.class)).hasSize(1);
    }
    assertThat(leader.propose(600))
        .containsExactly(new Effect.ProposalRefused(77, Effect.Refusal.OVERLOADED));
    leader.sync();
    leader.acknowledge(2, 4);
    assertThat(only(leader.propose(600), Effect.ProposalAccepted.class)).hasSize(1);
  }

  @Test
  void aFollowerRefusesProposalsAndReads() {
    TestReplica follower = TestReplica.ofThree(1);
    assertThat(follower.propose(1))
        .containsExactly(new Effect.ProposalRefused(77, Effect.Refusal.NOT_LEADER));
    assertThat(follower.step(new Input.Read(5, false)))
        .containsExactly(new Effect.ReadRefused(5, Effect.Refusal.NOT_LEADER));
  }

  // --- follower ---

  @Test
  void anAcknowledgementWaitsForTheDisk() {
    TestReplica follower = TestReplica.ofThree(1);
    List<Effect> effects = follower.append(from(2).term(1).entriesOfTerms(1, 1));
    assertThat(effects)
        .contains(new Send(from(1).to(2).term(1).appendedUpTo(2), SendTiming.AFTER_DURABLE));
  }

  @Test
  void h20CommitIsBoundedByWhatTheRequestVerified() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).entriesOfTerms(1, 1, 1, 1));
    follower.append(from(3).term(2).after(1, 1).commit(4));
    assertThat(follower.status().commitIndex())
        .as("entries 2 to 4 are a deposed leader's")
        .isEqualTo(1);
  }

  @Test
  void h21ADelayedAppendCutsNothing() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).entriesOfTerms(1, 1, 1, 1));
    assertThat(only(follower.append(from(2).term(1).entriesOfTerms(1, 1)), Effect.Append.class))
        .isEmpty();
    assertThat(follower.status().lastIndex()).isEqualTo(4);
    List<Effect> overlapping = follower.append(from(2).term(1).after(2, 1).entriesOfTerms(1, 1, 1));
    assertThat(only(overlapping, Effect.Append.class).getFirst().entries())
        .extracting(Entry::index)
        .containsExactly(5L);
  }

  @Test
  void h21AConflictIsCutFromTheFirstDifferingTerm() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).entriesOfTerms(1, 1, 1, 1));
    List<Effect> effects = follower.append(from(3).term(2).after(1, 1).entriesOfTerms(1, 2));
    assertThat(only(effects, Effect.Append.class).getFirst().entries())
        .extracting(Entry::index)
        .containsExactly(3L);
    assertThat(follower.status().lastIndex()).isEqualTo(3);
  }

  @Test
  void h21ACommittedEntryIsNeverCut() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.append(from(2).term(1).commit(2).entriesOfTerms(1, 1));
    assertThatThrownBy(() -> follower.append(from(3).term(2).entriesOfTerms(1, 2)))
        .hasMessageContaining("is committed here");
  }

  @Test
  void h21EntriesBeforeTheSnapshotCountAsMatching() {
    FakeLog log = new FakeLog(new SnapshotMeta(10, 3, TestReplica.voters(1, 2, 3)));
    log.append(List.of(TestReplica.entry(11, 3)));
    log.hardState = new HardState(3, 0);
    TestReplica follower = new TestReplica(1, log, TestReplica.OPTIONS);
    assertThat(sent(follower.append(from(2).term(3).after(5, 2).entriesOfTerms(2, 3))))
        .containsExactly(from(1).to(2).term(3).appendedUpTo(7));
    List<Effect> reaching =
        follower.append(from(2).term(3).after(8, 3).commit(12).entriesOfTerms(3, 3, 3, 3));
    assertThat(sent(reaching)).containsExactly(from(1).to(2).term(3).appendedUpTo(12));
    assertThat(only(reaching, Effect.Append.class).getFirst().entries())
        .extracting(Entry::index)
        .containsExactly(12L);
  }

  @Test
  void h27ACommitBeyondTheLogStopsTheReplicaWithAReason() {
    TestReplica follower = TestReplica.ofThree(1);
    assertThatThrownBy(() -> follower.receive(from(2).to(1).term(1).round(1).commit(5).heartbeat()))
        .hasMessageContaining("entries this replica acknowledged are gone");
  }

  @Test
  void twoLeadersInOneTermStopTheReplica() {
    TestReplica follower = TestReplica.ofThree(1);
    follower.receive(from(2).to(1).term(4).round(1).heartbeat());
    assertThatThrownBy(() -> follower.receive(from(3).to(1).term(4).round(1).heartbeat()))
        .hasMessageContaining("two leaders in term 4");
  }

  @Test
  void entriesOutOfMemoryAreReadBackFromTheLog() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    for (int i = 0; i < 10; i++) {
      leader.propose(100);
      leader.sync();
      leader.acknowledge(2, leader.status().lastIndex());
    }
    int before = leader.disk.reads;
    assertThat(leader.core.entries(1, 11, 10_000)).extracting(Entry::index).startsWith(1L, 2L);
    assertThat(leader.disk.reads).isGreaterThan(before);
    int after = leader.disk.reads;
    assertThat(leader.core.entries(11, 11, 10_000)).extracting(Entry::index).containsExactly(11L);
    assertThat(leader.disk.reads).as("the newest are in memory").isEqualTo(after);
  }

  @Test
  void entriesCannotBeFetchedForApplyBeforeTheirCommitIsAnnounced() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    assertThatThrownBy(() -> leader.core.entries(1, 2, 1_000)).hasMessageContaining("announced");
  }
}
