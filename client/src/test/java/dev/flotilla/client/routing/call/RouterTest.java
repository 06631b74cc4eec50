package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.call.FakeNodes.Asked;
import dev.flotilla.client.routing.leader.LeaderCache;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.mvcc.v1.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests leader discovery, redirects, failover and reads that need no leader. */
final class RouterTest extends RouterScene {

  // ---- finding the leader ----

  @Test
  void anUnknownLeaderIsFoundByAskingAllMembersAtOnce() {
    nodes.lead(GROUP, 2, 4);
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(2));
    assertThat(answer.join()).isEqualTo(new KvAnswer.Written(GROUP, 4, 1, false));
    assertThat(nodes.probesAt).hasSize(3);
    assertThat(nodesAsked()).containsExactly(2);
    assertThat(router.groups().getFirst().leader()).isEqualTo(new Leader(2, 4));
    assertThat(counters.misses).isEqualTo(1);
  }

  @Test
  void aKnownLeaderIsAskedDirectly() {
    warmUp(2, 4);
    nodes.probesAt.clear();
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(1));
    assertThat(answer).isCompleted();
    assertThat(nodes.probesAt).isEmpty();
    assertThat(counters.hits).isEqualTo(1);
  }

  @Test
  void anyNumberOfRequestsShareOneRoundOfAsking() {
    nodes.lead(GROUP, 1, 1);
    List<CompletableFuture<KvAnswer>> answers = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      answers.add(put("k" + i));
    }
    time.pass(Duration.ofMillis(2));
    assertThat(answers).allMatch(answer -> answer.join() instanceof KvAnswer.Written);
    assertThat(nodes.probesAt).hasSize(3);
  }

  @Test
  void leaderProbesBackOffWhileThereIsNoLeader() {
    nodes.noLeader(GROUP);
    for (int i = 0; i < 100; i++) {
      put("k" + i);
    }
    time.pass(Duration.ofSeconds(1));
    // Each round probes three members. After backoff, rounds are 25 to 50 ms apart.
    assertThat(nodes.probesAt.size()).isBetween(3 * 18, 3 * 45);
  }

  @Test
  void leaderProbesStopWhenNoRequestIsWaiting() {
    nodes.noLeader(GROUP);
    put("k");
    time.pass(Duration.ofSeconds(7));
    nodes.probesAt.clear();
    time.pass(Duration.ofMinutes(1));
    assertThat(nodes.probesAt).isEmpty();
    assertThat(time.pending()).isZero();
  }

  /** Under load, the leader may take longer to reply than a discovery round lasts. */
  @Test
  void aLeaderThatAnswersSlowlyIsFoundAllTheSame() {
    nodes.lead(GROUP, 2, 4);
    nodes.answerAfter(Duration.ofMillis(300));
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(900));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).containsExactly(2);
  }

  // ---- redirects ----

  @Test
  void aHintOfANewerTermIsFollowedAtOnce() {
    warmUp(1, 3);
    nodes.lead(GROUP, 3, 4);
    nodes.believe(1, new Leader(3, 4));
    nodes.probesAt.clear();
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(2));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).containsExactly(1, 3);
    assertThat(nodes.probesAt).isEmpty();
    assertThat(counters.redirects).isEqualTo(1);
  }

  @Test
  void aHintOfAnOlderTermIsIgnored() {
    warmUp(1, 9);
    nodes.lead(GROUP, 2, 10);
    nodes.believe(1, new Leader(3, 8));
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(60));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).containsExactly(1, 2);
  }

  @Test
  void theLeaderCacheIgnoresLeadersOfOlderTerms() {
    LeaderCache cache = new LeaderCache();
    assertThat(cache.learn(1, new Leader(2, 5))).isTrue();
    assertThat(cache.learn(1, new Leader(3, 4))).isFalse();
    assertThat(cache.learn(1, new Leader(3, 5))).isFalse();
    assertThat(cache.get(1)).isEqualTo(new Leader(2, 5));
    cache.forget(1, new Leader(2, 4));
    assertThat(cache.get(1)).isEqualTo(new Leader(2, 5));
    cache.forget(1, new Leader(2, 5));
    assertThat(cache.get(1)).isNull();
    assertThat(cache.term(1)).isEqualTo(5);
    assertThat(cache.learn(1, new Leader(3, 4))).isFalse();
    assertThat(cache.get(1)).isNull();
    assertThat(cache.learn(1, new Leader(2, 5))).isTrue();
    assertThat(cache.learn(1, new Leader(3, 6))).isTrue();
    assertThat(cache.get(1)).isEqualTo(new Leader(3, 6));
  }

  // ---- failover ----

  @Test
  void aWriteOnABrokenStreamIsResentUnchangedToTheNewLeader() {
    warmUp(1, 3);
    nodes.loseAnswers();
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(5));
    int effects = nodes.effects;
    nodes.down(1);
    nodes.noLeader(GROUP);
    nodes.breakStreams();
    time.pass(Duration.ofMillis(500));
    assertThat(answer).isNotCompleted();
    nodes.lead(GROUP, 2, 4);
    time.pass(Duration.ofMillis(100));
    assertThat(answer).isCompleted();
    assertThat(answer.join()).isEqualTo(new KvAnswer.Written(GROUP, 4, effects, false));
    assertThat(nodes.effects).isEqualTo(effects);
    assertThat(nodesAsked()).containsExactly(1, 2);
    assertThat(nodes.asked.get(0).command()).isEqualTo(nodes.asked.get(1).command());
  }

  @Test
  void aNewLeaderIsFoundWithinAHundredMillisecondsHoweverLongItTook() {
    for (int elections = 0; elections < 20; elections++) {
      warmUp(1, 3 + elections * 2);
      List<CompletableFuture<KvAnswer>> waiting = new ArrayList<>();
      nodes.loseAnswers();
      for (int i = 0; i < 64; i++) {
        waiting.add(put("k" + i));
      }
      nodes.down(1);
      nodes.noLeader(GROUP);
      nodes.breakStreams();
      time.pass(Duration.ofMillis(300 + elections * 37));
      nodes.lead(GROUP, 3, 4 + elections * 2);
      time.pass(Duration.ofMillis(100));
      assertThat(waiting).allMatch(CompletableFuture::isDone);
      assertThat(waiting).allMatch(answer -> answer.join() instanceof KvAnswer.Written);
      nodes.up(1);
    }
  }

  @Test
  void aWriteToAFrozenLeaderIsResentOnlyOnceANewLeaderExists() {
    warmUp(1, 3);
    nodes.frozen(1);
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(600));
    assertThat(nodesAsked()).containsExactly(1);
    assertThat(answer).isNotCompleted();
    nodes.lead(GROUP, 2, 4);
    time.pass(Duration.ofMillis(160));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).containsExactly(1, 2);
    assertThat(nodes.asked.get(0).command()).isEqualTo(nodes.asked.get(1).command());
  }

  @Test
  void aSlowLeaderIsAskedOnce() {
    warmUp(1, 3);
    nodes.loseAnswers();
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofSeconds(3));
    assertThat(nodesAsked()).containsExactly(1);
    assertThat(answer).isNotCompleted();
    assertThat(router.groups().getFirst().leader()).isEqualTo(new Leader(1, 3));
  }

  @Test
  void aLongPollProbesForTheLeaderOnceASecond() {
    warmUp(1, 3);
    nodes.probesAt.clear();
    CompletableFuture<MvccAnswer> news =
        router.execute(
            new MvccRequest.Read(GROUP, Query.getDefaultInstance(), Consistency.STALE, 7, true),
            CallOptions.DEFAULT);
    time.pass(Duration.ofMillis(4_500));
    assertThat(news).isNotCompleted();
    assertThat(nodes.probesAt).hasSize(3 * 4);
  }

  @Test
  void aCallerMayLetItsLongPollProbeLessOften() {
    warmUp(1, 3);
    nodes.probesAt.clear();
    RetryPolicy everyThreeSeconds =
        new RetryPolicy() {
          @Override
          public long pollCheckNanos() {
            return Duration.ofSeconds(3).toNanos();
          }
        };
    var _ =
        router.execute(
            new MvccRequest.Read(GROUP, Query.getDefaultInstance(), Consistency.STALE, 7, true),
            new CallOptions(0, null, everyThreeSeconds));
    time.pass(Duration.ofMillis(4_500));
    assertThat(nodes.probesAt).hasSize(3);
  }

  /** Node 1 is cut off from its group at index 6. The watch either waits briefly, or not at all. */
  @ParameterizedTest
  @ValueSource(longs = {7, 6})
  void shortPollsLeaveADeposedLeaderThatStillAnswers(long minIndex) {
    warmUp(1, 3);
    nodes.applyUpTo(1, 6);
    nodes.applyUpTo(2, 9);
    nodes.lead(GROUP, 2, 4);
    for (int i = 0; i < 10; i++) {
      pollFor300Millis(minIndex);
    }

    assertThat(pollFor300Millis(minIndex))
        .isInstanceOfSatisfying(
            MvccAnswer.Read.class, read -> assertThat(read.index()).isEqualTo(9));
  }

  @Test
  void pollsThatSeeProgressSendNoLeaderProbes() {
    warmUp(1, 3);
    nodes.probesAt.clear();
    for (long index = 1; index <= 10; index++) {
      nodes.applyUpTo(1, index);
      pollFor300Millis(index);
      pollFor300Millis(index);
    }

    assertThat(nodes.probesAt).isEmpty();
  }

  private MvccAnswer pollFor300Millis(long minIndex) {
    Query query = Query.getDefaultInstance();
    CompletableFuture<MvccAnswer> answer =
        router.execute(
            new MvccRequest.Read(GROUP, query, Consistency.STALE, minIndex, false),
            new CallOptions(300_000_000, null));
    time.pass(Duration.ofMillis(301));
    return answer.getNow(null);
  }

  // ---- reads that need no leader ----

  @Test
  void aStaleReadIsServedByAnyMemberThatIsThere() {
    nodes.noLeader(GROUP);
    nodes.down(1);
    nodes.down(2);
    CompletableFuture<KvAnswer> answer =
        router.execute(
            KvRequest.Read.ofValue(bytes("k"), KvRequest.SMALL_RESPONSE_BYTES, Consistency.STALE),
            CallOptions.DEFAULT);
    time.pass(Duration.ofMillis(100));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Absent.class);
    assertThat(nodesAsked().getLast()).isEqualTo(3);
  }

  /**
   * A client that tracks the metadata group reads the latest index and then the events up to it.
   * With round-robin, the second read could hit the lagging replica every time.
   */
  @Test
  void aStaleReadWithAMinimumIndexGoesToAMemberThatHasAppliedIt() {
    nodes.noLeader(GROUP);
    nodes.down(2);
    nodes.applyUpTo(3, 9);
    List<CompletableFuture<MvccAnswer>> answers = new ArrayList<>();
    for (long minIndex : List.of(7L, 7L, 9L)) {
      Query query = Query.getDefaultInstance();
      answers.add(
          router.execute(
              new MvccRequest.Read(GROUP, query, Consistency.STALE, minIndex, true),
              CallOptions.DEFAULT));
      time.pass(Duration.ofMillis(100));
    }
    assertThat(answers.get(0)).isNotDone();
    assertThat(answers.get(1)).isDone();
    assertThat(answers.get(2)).isDone();
  }

  /** The simulator relies on this determinism. */
  @Test
  void theSameSeedMakesTheSameHistory() {
    assertThat(history()).isEqualTo(history());
  }

  private static List<Long> history() {
    RouterTest test = new RouterTest();
    test.warmUp(1, 3);
    for (int i = 0; i < 40; i++) {
      test.nodes.script(1, FakeNodes.refused(ErrorCode.ERROR_CODE_OVERLOADED, null));
    }
    test.put("a");
    test.put("b");
    test.time.pass(Duration.ofSeconds(1));
    return test.nodes.asked.stream().map(Asked::atMillis).toList();
  }
}
