package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.MILLI;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A scripted run for each rule of shared commits and of the queue for single-key writes. */
public final class SharingRuns {
  private static final int GROUPS = 4;

  /** So many transactions in flight make the next ones wait in the queue. */
  private static final int CROWD = 20;

  private static final CallOptions RETRIES = new CallOptions(3_000 * MILLI, null);
  private static final CallOptions GIVES_UP =
      new CallOptions(
          RETRIES.timeoutNanos(),
          null,
          new RetryPolicy() {
            @Override
            public boolean mayRetry(boolean inDoubt) {
              return false;
            }
          });

  private static final List<Consumer<SharingRuns>> SCRIPTS =
      List.of(
          SharingRuns::anEarlierPauseDoesNotLengthenTheTimeout,
          SharingRuns::aCommitInOneGroupDoesNotLengthenTheTimeout,
          SharingRuns::aStalledBalancerDoesNotLengthenTheTimeout,
          SharingRuns::theWaitInTheQueueShortensTheTimeout,
          SharingRuns::aStalledBalancerReadsItsRepliesBeforeItAborts,
          SharingRuns::aBusyClusterKeepsSharing,
          SharingRuns::aSlowGroupStaysApartUntilItIsFast,
          SharingRuns::aRefusingGroupStaysApart,
          SharingRuns::distantGroupsStayApart,
          SharingRuns::aSharedCommitHoldsHundredsOfKeys,
          SharingRuns::eachBatchCachesItsOwnRevisions,
          SharingRuns::aWriteKeepsItsTimeout,
          SharingRuns::aBusyLoopDelaysNoOtherWriter,
          SharingRuns::anAbandonedWriteIsNotRetried,
          SharingRuns::aWriteInDoubtIsRetriedForOneCaller,
          SharingRuns::aBatchThatRanTwiceStillShares,
          SharingRuns::batchesThatAwaitTheOutcomeStayApart,
          SharingRuns::aHotKeyIsNotLocked,
          SharingRuns::onlyFrequentRejectionsSuspendSharing,
          SharingRuns::aBatchDoesNotBackOffForAnothersGroup,
          SharingRuns::aSlowGroupDoesNotLengthenTheTimeout);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, GROUPS);
  private final List<Runnable> flushes = new ArrayList<>();

  private SharingRuns() {}

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new SharingRuns()));
  }

  /** Runs only the script that the seed selects, counting from 1. */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).accept(new SharingRuns());
  }

  // ---- shared commits ----

  private void anEarlierPauseDoesNotLengthenTheTimeout() {
    cluster.pausedGroup = 2;
    for (int i = 0; i < CROWD; i++) {
      send(1, 2);
      cluster.pass(10);
    }
    resume();
    pauseBesideBystander(2, 1);
  }

  private void aCommitInOneGroupDoesNotLengthenTheTimeout() {
    for (int group : List.of(1, 2)) {
      cluster.pausedGroup = group;
      for (int i = 0; i < CROWD; i++) {
        send(group);
        cluster.pass(10);
      }
      resume();
    }
    pauseBesideBystander(2, 1);
  }

  private void aSlowGroupDoesNotLengthenTheTimeout() {
    cluster.delayMillis = request -> request.getGroup() == 2 ? 60 : 0;
    for (int i = 0; i < CROWD; i++) {
      send(2);
      resume();
    }
    pauseBesideBystander(2, 1);
  }

  private void aStalledBalancerDoesNotLengthenTheTimeout() {
    send(1, 2, 3);
    stallBalancer(/* millis= */ 900);
    resume();
    pauseBesideBystander(2, 3);
  }

  private void theWaitInTheQueueShortensTheTimeout() {
    // After a slow answer, the queue holds writes for as long as it may.
    cluster.pausedGroup = 1;
    send(1, 2);
    cluster.pass(100);
    resume();
    cluster.pausedGroup = 1;
    IntStream.range(0, CROWD).forEach(_ -> send(1, 2));
    cluster.pass(1);
    pauseBesideBystander(1, 2);

    // If the queue waits for another group, the paused one is not late yet when the wait ends.
    cluster.delayMillis = request -> request.getGroup() == 3 ? 200 : 0;
    send(3, 4);
    resume();
    IntStream.range(0, CROWD).forEach(_ -> send(3, 4));
    cluster.pass(1);
    pauseBesideBystander(4, 2);
  }

  private void aStalledBalancerReadsItsRepliesBeforeItAborts() {
    cluster.pausedGroup = 2;
    sendOverDifferentGroups();
    stallBalancer(/* millis= */ 200);
    cluster.pass(2);
    cluster.resume();
    expectCommits(1, "after a stall of the balancer");
  }

  private void aBusyClusterKeepsSharing() {
    slowDownTo(/* latencyMillis= */ 22);
    sendWhileGroup2Pauses(/* millis= */ 35);
    expectCommits(1, "in a busy cluster");
    slowDownTo(/* latencyMillis= */ 200);
    sendWhileGroup2Pauses(/* millis= */ 450);
    expectCommits(1, "in a saturated cluster");
  }

  private void aSlowGroupStaysApartUntilItIsFast() {
    sendWhileGroup2Pauses(/* millis= */ 80);
    resume();
    for (int round = 0; round < 2; round++) {
      sendWhileGroup2Pauses(/* millis= */ 80);
      expectCommits(2, "beside a slow group");
    }
    for (int commits : List.of(2, 1)) {
      sendOverDifferentGroups();
      expectCommits(commits, "after a group was slow");
    }
  }

  private void aRefusingGroupStaysApart() {
    cluster.fullGroup = 2;
    for (int commits : List.of(3, 2)) {
      sendOverDifferentGroups();
      expectCommits(commits, "beside a full disk");
    }
  }

  private void distantGroupsStayApart() {
    cluster.base.port.wanRttNanos = 30 * MILLI;
    sendOverDifferentGroups();
    expectCommits(3, "between sites");
  }

  private void aSharedCommitHoldsHundredsOfKeys() {
    IntStream.range(0, 80).forEach(_ -> send(1, 2, 3, 4));
    expectCommits(1, "for 80 keys in each group");
  }

  private void eachBatchCachesItsOwnRevisions() {
    List<String> increments =
        IntStream.of(2, 1, 3, 1).mapToObj(group -> "INCR " + cluster.keyIn(group)).toList();
    // The first two keys, whose operations change places, get different revisions.
    for (List<String> lines : List.of(increments, increments.subList(1, 4))) {
      cluster.send(lines, _ -> {});
      resume();
    }
    for (int round = 0; round < 2; round++) {
      cluster.send(increments.subList(0, 2), _ -> {});
      cluster.send(increments.subList(2, 4), _ -> {});
      expectCommits(1, "with cached revisions");
    }
  }

  private void aBatchThatRanTwiceStillShares() {
    cluster.latencyMillis = 10;
    for (int i = 0; i < CROWD; i++) {
      String key = cluster.keyIn(1);
      List<String> lines = new ArrayList<>(PausableCluster.multi(List.of(key, cluster.keyIn(2))));
      // The first run is discarded, because it lacks the clock for the expiry time.
      lines.addAll(lines.size() - 1, List.of("EXPIRE " + key + " 60", "PEXPIRETIME " + key));
      cluster.send(lines, _ -> {});
    }
    int commits = cluster.awaitCommits();
    require(commits < CROWD, "each batch committed alone after its second run");
  }

  /** A MULTI waits for a commit in doubt, and would keep an MSET waiting beyond its timeout. */
  private void batchesThatAwaitTheOutcomeStayApart() {
    for (int i = 0; i < 2; i++) {
      send(1, 2);
      String mset = "MSET %s 0 %s 0".formatted(cluster.keyIn(1), cluster.keyIn(2));
      cluster.send(List.of(mset), _ -> {});
    }
    expectCommits(2, "for two MULTIs and two MSETs");
  }

  private void onlyFrequentRejectionsSuspendSharing() {
    for (int i = 0; i < 5; i++) {
      sendOverDifferentGroups();
      resume();
    }
    // The five commits pay for one rejection, after which two batches still share a commit.
    for (int commits : List.of(1, 2)) {
      String lockedKey = cluster.keyIn(3);
      cluster.lockUntilResume(lockedKey, /* primaryGroup= */ 4);
      cluster.send(PausableCluster.multi(List.of(cluster.keyIn(1), lockedKey)), _ -> {});
      send(1, 3);
      cluster.pass(20);
      resume();
      for (int i = 0; i < 2; i++) {
        cluster.send(List.of("INCR " + cluster.keyIn(1), "INCR " + cluster.keyIn(2)), _ -> {});
      }
      expectCommits(commits, "after a rejection");
    }
  }

  /** A lock would make all of the key's writers wait if the primary paused. */
  private void aHotKeyIsNotLocked() {
    String hotKey = cluster.keyIn(1);
    for (int i = 0; i < CROWD; i++) {
      cluster.send(List.of("INCR " + hotKey), _ -> {});
      resume();
    }
    BitSet prepared = new BitSet();
    cluster.onCommand = (step, group) -> prepared.set(step.hasPrepare() ? group : 0);
    for (int others : List.of(0, 3)) {
      IntStream.range(0, others).forEach(_ -> send(2, 3));
      cluster.send(PausableCluster.multi(List.of(cluster.keyIn(2), hotKey)), _ -> {});
      resume();
      require(!prepared.get(1), "a hot key was locked");
    }
  }

  private void aBatchDoesNotBackOffForAnothersGroup() {
    cluster.pausedGroup = 1;
    writeEachMillisecond(/* millis= */ 3_200);
    require(
        cluster.base.port.process.router().liveness().of(1).isBreakerOpen(),
        "the circuit breaker is not open");
    send(2, 1);
    var answered = new AtomicBoolean();
    cluster.send(multi(2, 3), _ -> answered.set(true));
    writeEachMillisecond(/* millis= */ 100);
    require(answered.get(), "a batch waited for another's circuit breaker");
  }

  private void writeEachMillisecond(int millis) {
    for (int i = 0; i < millis; i++) {
      var _ = cluster.base.port.process.router().execute(writeInGroup1(), RETRIES);
      cluster.pass(1);
    }
  }

  private List<String> multi(int... groups) {
    return PausableCluster.multi(IntStream.of(groups).mapToObj(cluster::keyIn).toList());
  }

  private void send(int... groups) {
    cluster.send(multi(groups), _ -> {});
  }

  /** Sends three MULTIs that have only the group of their last key in common. */
  private void sendOverDifferentGroups() {
    IntStream.rangeClosed(2, GROUPS).forEach(group -> send(group, 1));
  }

  private void sendWhileGroup2Pauses(int millis) {
    cluster.pausedGroup = 2;
    sendOverDifferentGroups();
    cluster.pass(millis);
    cluster.resume();
  }

  private void slowDownTo(int latencyMillis) {
    cluster.latencyMillis = latencyMillis;
    for (int i = 0; i < 2 * CROWD; i++) {
      sendOverDifferentGroups();
      cluster.pass(latencyMillis / 2);
    }
    resume();
  }

  private void pauseBesideBystander(int pausedGroup, int otherGroup) {
    cluster.pausedGroup = pausedGroup;
    send(otherGroup, pausedGroup);
    cluster.send(multi(otherGroup), cluster::checkDelay);
    cluster.pass(400);
    resume();
  }

  /** Suspends the balancer as soon as it has sent its Prepares. */
  private void stallBalancer(int millis) {
    cluster.onCommand =
        (command, _) -> {
          if (command.hasPrepare()) {
            cluster.base.port.process.suspend(millis * MILLI);
            cluster.onCommand = (_, _) -> {};
          }
        };
    cluster.pass(millis);
  }

  private void resume() {
    cluster.resume();
    var _ = cluster.awaitCommits();
  }

  private void expectCommits(int expected, String when) {
    int commits = cluster.awaitCommits();
    require(commits == expected, "%d commits instead of %d %s".formatted(commits, expected, when));
  }

  // ---- single-key writes ----

  private void aWriteKeepsItsTimeout() {
    cluster.pausedGroup = 1;
    var patient = queue(RETRIES, flushes::add);
    var hasty = queue(new CallOptions(100 * MILLI, null), flushes::add);
    flushes.forEach(Runnable::run);
    cluster.pass(200);
    require(hasty.isDone() && !patient.isDone(), "a write got another's timeout");
  }

  private void aBusyLoopDelaysNoOtherWriter() {
    var _ = queue(RETRIES, flushes::add);
    var answer = queue(RETRIES, Runnable::run);
    cluster.pass(100);
    require(answer.isDone(), "a write waited for another's event loop");
  }

  private void anAbandonedWriteIsNotRetried() {
    var transfer = TransferLeadershipRequest.newBuilder().setGroup(1).setTarget(2).build();
    var _ = cluster.base.world.leader(1).runtime().transferLeadership(transfer);
    cluster.pass(50);
    require(outcomeIfOneGivesUp() == OutcomeCode.NOT_APPLIED, "an abandoned write took effect");
  }

  private void aWriteInDoubtIsRetriedForOneCaller() {
    cluster.base.world.leader(1).pause(RETRIES.timeoutNanos());
    require(outcomeIfOneGivesUp() == OutcomeCode.APPLIED, "a write stayed in doubt");
  }

  private OutcomeCode outcomeIfOneGivesUp() {
    var _ = queue(GIVES_UP, flushes::add);
    var answer = queue(RETRIES, flushes::add);
    flushes.forEach(Runnable::run);
    cluster.base.runUntil("the batch is answered", answer::isDone);
    return answer.join().outcome();
  }

  private CompletableFuture<KvAnswer> queue(CallOptions options, Consumer<Runnable> sender) {
    return cluster.base.port.process.router().executeCombined(writeInGroup1(), options, sender);
  }

  private KvRequest.Write writeInGroup1() {
    ByteString key = ByteString.copyFromUtf8("redis/0/" + cluster.keyIn(1));
    return new KvRequest.Write(Command.newBuilder().setPut(Put.newBuilder().setKey(key)));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("writes share rounds without harming each other", otherwise);
    }
  }
}
