package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.LogDiffers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests violations of Raft's Log Matching property: entries with equal index and term but different
 * content.
 */
final class LogComparisonTest {
  private static final int OTHER_CHAIN = 12_345;

  private static Entry entry(long index, String payload) {
    return new Entry(index, 1, EntryKind.COMMAND, 0, payload.getBytes(StandardCharsets.UTF_8));
  }

  private static AppendEntries append(long prev, int chain, Entry... entries) {
    return from(2)
        .to(1)
        .term(1)
        .after(prev, prev == 0 ? 0 : 1)
        .checksum(chain)
        .append(List.of(entries));
  }

  private static TestReplica followerWith(Entry... entries) {
    TestReplica follower = TestReplica.ofThree(1);
    follower.receive(append(0, LogChain.START, entries));
    follower.sync();
    follower.take();
    return follower;
  }

  @Test
  void aFollowerRefusesAnAppendWhosePrecedingChecksumDiffers() {
    TestReplica follower = followerWith(entry(1, "a"), entry(2, "b"));
    List<Effect> effects = follower.receive(append(2, OTHER_CHAIN, entry(3, "c")));

    assertThat(sent(effects)).containsExactly(new LogDiffers(1, 2, 1, 2));
    assertThat(effects).contains(new Effect.LogDiffers(2, 2));
    assertThat(follower.status().lastIndex()).isEqualTo(2);
    assertThat(only(follower.receive(append(2, OTHER_CHAIN)), Effect.LogDiffers.class))
        .as("told once a term")
        .isEmpty();
  }

  /** A forged entry arrived before the real entry with the same index and term. */
  @Test
  void aFollowerDetectsDifferentContentInEntriesItAlreadyHas() {
    TestReplica follower = followerWith(entry(1, "a"), entry(2, "forged"));

    assertThat(sent(follower.receive(append(0, LogChain.START, entry(1, "a"), entry(2, "b")))))
        .containsExactly(new LogDiffers(1, 2, 1, 2));
  }

  @Test
  void equalLogsHaveEqualChecksumsAcrossARestartACompactionAndASnapshot() {
    TestReplica follower = followerWith(entry(1, "a"), entry(2, "b"), entry(3, "c"));
    int chain = follower.core.checksumAt(3);
    assertThat(chain).isNotEqualTo(LogChain.UNKNOWN);
    follower.restart(0);
    assertThat(follower.core.checksumAt(3)).isEqualTo(chain);
    follower.receive(from(2).to(1).term(1).after(3, 1).checksum(chain).commit(2).append(List.of()));
    follower.step(new Input.Applied(2));
    follower.step(new Input.Compact(2));
    follower.sync();
    follower.restart(2);
    assertThat(follower.core.checksumAt(3)).isEqualTo(chain);

    TestReplica late = TestReplica.ofThree(3);
    late.step(new Input.SnapshotReceived(2, 1, follower.status().base()));
    late.receive(
        from(2)
            .to(3)
            .term(1)
            .after(2, 1)
            .checksum(follower.core.checksumAt(2))
            .append(List.of(entry(3, "c"))));
    assertThat(late.core.checksumAt(3)).isEqualTo(chain);
  }

  /** After damage a log may begin at a position whose checksum is lost. */
  @Test
  void anUnknownChecksumIsLearnedFromTheLeader() {
    FakeLog log = new FakeLog(new SnapshotMeta(10, 1, TestReplica.voters(1, 2, 3)));
    log.hardState = new HardState(1, 0);
    TestReplica follower = new TestReplica(1, log, TestReplica.OPTIONS);
    follower.receive(
        from(2).to(1).term(1).after(10, 1).checksum(OTHER_CHAIN).append(List.of(entry(11, "a"))));
    assertThat(follower.core.checksumAt(10)).isEqualTo(OTHER_CHAIN);
    assertThat(follower.core.checksumAt(11)).isNotEqualTo(LogChain.UNKNOWN);
  }

  @Test
  void discardingALogNeedsBothTheLeadersOrderAndAMismatch() {
    TestReplica follower = followerWith(entry(1, "a"));
    assertThat(follower.receive(new LogDiffers(2, 1, 1, 1))).isEmpty();
    follower.receive(append(1, OTHER_CHAIN));
    assertThat(follower.receive(new LogDiffers(3, 1, 1, 1))).as("not its leader").isEmpty();
    assertThat(follower.receive(new LogDiffers(2, 1, 1, 1)))
        .containsExactly(new Effect.LogDiffersFromQuorum(1));
  }

  @Test
  void aLeaderNotifiesADivergentFollowerAndCommitsWithoutIt() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    leader.propose(5);
    leader.sync();
    List<Effect> effects = leader.receive(new LogDiffers(3, 1, 1, 1));

    assertThat(effects).contains(new Effect.LogDiffers(3, 1));
    assertThat(sent(effects)).contains(new LogDiffers(1, 3, 1, 1));
    assertThat(leader.status().peers().getLast().matchIndex()).isZero();
    assertThat(leader.status().peers().getLast().state()).isEqualTo("differs");
    assertThat(leader.status().commitIndex()).isEqualTo(1);
    leader.acknowledge(2, 2);
    assertThat(leader.status().commitIndex()).isEqualTo(2);
  }

  @Test
  void aLeaderReportsWhenItsLogDiffersFromAQuorum() {
    FakeLog log = FakeLog.ofVoters(1, 2, 3);
    log.append(List.of(entry(1, "wrong")));
    log.hardState = new HardState(1, 0);
    TestReplica leader = new TestReplica(1, log, TestReplica.OPTIONS);
    leader.winElection(2);
    leader.sync();
    assertThat(only(leader.receive(new LogDiffers(2, 1, 2, 1)), Effect.LogDiffersFromQuorum.class))
        .isEmpty();
    assertThat(leader.receive(new LogDiffers(3, 1, 2, 1)))
        .contains(new Effect.LogDiffersFromQuorum(1));
  }

  /**
   * Only a term's leader creates that term's entries, so a replica with different ones is wrong.
   */
  @Test
  void aLeaderNeverGivesUpEntriesOfItsOwnTerm() {
    TestReplica leader = TestReplica.leaderOfThree();
    leader.sync();
    leader.receive(new LogDiffers(2, 1, 1, 1));
    assertThat(only(leader.receive(new LogDiffers(3, 1, 1, 1)), Effect.LogDiffersFromQuorum.class))
        .isEmpty();
  }

  /**
   * H19: the leader must not stop, or the follower could win the election and keep the bogus
   * entries.
   */
  @Test
  void h19AnAnswerForEntriesThatTheLeaderNeverMadeDoesNotCount() {
    TestReplica leader = TestReplica.settledLeaderOfThree();
    assertThat(leader.receive(from(3).to(1).term(1).appendedUpTo(9)))
        .contains(new Effect.LogDiffers(3, 9));
    assertThat(leader.status().peers().getLast().matchIndex()).isEqualTo(1);
  }
}
