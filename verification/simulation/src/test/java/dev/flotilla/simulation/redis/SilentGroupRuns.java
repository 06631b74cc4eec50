package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.multi;

import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A scripted run for each rule that keeps a silent group's handling cheap. */
public final class SilentGroupRuns {
  private static final int SILENT_GROUP = 2;

  /** The time after which the balancer has noticed that a group is silent, or no longer is. */
  private static final int NOTICE_MILLIS = 100;

  private static final List<Consumer<SilentGroupRuns>> SCRIPTS =
      List.of(
          SilentGroupRuns::aSlowGroupCostsABatchOneRead,
          SilentGroupRuns::aGroupThatAnswersAgainCostsNoRead,
          SilentGroupRuns::aBatchWithoutOtherGroupsDoesNotWait,
          SilentGroupRuns::aLongPipelineDoesNotWait,
          SilentGroupRuns::aBatchThatHoldsUpNobodyIsNotInterrupted,
          SilentGroupRuns::anInterruptedReadDoesNotAbortTheCommit,
          SilentGroupRuns::aBlockedClientKeepsItsTurn,
          SilentGroupRuns::aBatchInTheQueueIsInterruptedToo);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 3);

  private SilentGroupRuns() {
    cluster.reads = 0;
  }

  /** Stalls the group's roll calls, so that the cache serves no read without being counted. */
  private void bypassCache() {
    cluster.pausesOnlyRollCalls = true;
    cluster.pausedGroup = SILENT_GROUP;
    cluster.send(List.of("GET " + cluster.keyIn(SILENT_GROUP)), _ -> {});
    var _ = cluster.awaitCommits();
    cluster.reads = 0;
  }

  /** Makes the group late, although it answers the requests that follow. */
  private GroupLiveness.Wait leaveWriteUnanswered() {
    GroupLiveness.Wait wait =
        cluster.base.port.process.router().liveness().of(SILENT_GROUP).await(/* isWrite= */ true);
    cluster.pass(NOTICE_MILLIS);
    return wait;
  }

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    SCRIPTS.forEach(script -> script.accept(new SilentGroupRuns()));
  }

  /** Runs only the script that the seed selects, counting from 1. */
  public static void checkOneRule(long seed) {
    SCRIPTS.get(Math.floorMod(seed - 1, SCRIPTS.size())).accept(new SilentGroupRuns());
  }

  private void aSlowGroupCostsABatchOneRead() {
    bypassCache();
    leaveWriteUnanswered();
    send(cluster.keyIn(1), cluster.keyIn(SILENT_GROUP));
    expectCommitAfterReads(1);
  }

  private void aGroupThatAnswersAgainCostsNoRead() {
    bypassCache();
    leaveWriteUnanswered().recordAnswer();
    send(cluster.keyIn(1), cluster.keyIn(SILENT_GROUP));
    expectCommitAfterReads(0);
  }

  private void aBatchWithoutOtherGroupsDoesNotWait() {
    bypassCache();
    leaveWriteUnanswered();
    send(cluster.keyIn(SILENT_GROUP), cluster.keyIn(SILENT_GROUP));
    expectCommitAfterReads(0);
  }

  private void aLongPipelineDoesNotWait() {
    bypassCache();
    leaveWriteUnanswered();
    sendPipeline(cluster.keyIn(1), /* length= */ 64);
    expectCommitAfterReads(0);
  }

  private void sendPipeline(String firstKey, int length) {
    cluster.send(
        IntStream.range(0, length)
            .mapToObj(i -> "SET " + (i == 0 ? firstKey : cluster.keyIn(1 + i % 3)) + " 0")
            .toList(),
        _ -> {});
  }

  private void aBatchThatHoldsUpNobodyIsNotInterrupted() {
    List<Command> steps = new ArrayList<>();
    cluster.onCommand = (step, _) -> steps.add(step);
    for (int paused : List.of(1, SILENT_GROUP)) {
      cluster.pausedGroup = paused;
      send(cluster.keyIn(1), cluster.keyIn(SILENT_GROUP));
      cluster.pass(NOTICE_MILLIS);
      cluster.resume();
      expectCommitAfterReads(0);
      var _ = cluster.awaitCommits();
    }
    long prepares = steps.stream().filter(Command::hasPrepare).count();
    require(prepares == 2, prepares + " Prepares for two commits");
  }

  private void anInterruptedReadDoesNotAbortTheCommit() {
    List<Command> steps = new ArrayList<>();
    cluster.onCommand = (step, _) -> steps.add(step);
    cluster.pausedGroup = SILENT_GROUP;
    String hotKey = cluster.keyIn(1);
    for (int i = 0; i < 2; i++) {
      cluster.send(
          List.of("MULTI", "INCR " + hotKey, "INCR " + cluster.keyIn(SILENT_GROUP), "EXEC"),
          _ -> {});
    }
    cluster.pass(NOTICE_MILLIS);
    cluster.resume();
    var _ = cluster.awaitCommits();
    long prepares = steps.stream().filter(Command::hasPrepare).count();
    require(prepares == 1, prepares + " Prepares instead of one");
  }

  private void aBatchInTheQueueIsInterruptedToo() {
    // After a slow answer, the queue holds writes for as long as it may while many are in flight.

    cluster.pausedGroup = 3;
    send(cluster.keyIn(3));
    cluster.pass(NOTICE_MILLIS);
    cluster.resume();
    var _ = cluster.awaitCommits();
    cluster.pausedGroup = SILENT_GROUP;
    IntStream.range(0, 20).forEach(_ -> send(cluster.keyIn(SILENT_GROUP)));
    cluster.pass(30);
    String sharedKey = cluster.keyIn(1);
    send(sharedKey, cluster.keyIn(SILENT_GROUP));
    cluster.send(multi(List.of(sharedKey)), cluster::checkDelay);
    cluster.pass(400);
    cluster.resume();
    var _ = cluster.awaitCommits();
  }

  private void aBlockedClientKeepsItsTurn() {
    String list = cluster.keyIn(1);
    List<String> served = new ArrayList<>();
    cluster.send(
        List.of("BLPOP " + list + " " + cluster.keyIn(SILENT_GROUP) + " 0"),
        _ -> served.add("first"));
    cluster.pass(20);
    cluster.pausedGroup = SILENT_GROUP;
    leaveWriteUnanswered();
    cluster.send(List.of("RPUSH " + list + " x"), _ -> {});
    cluster.pass(20);
    cluster.send(List.of("BLPOP " + list + " 0"), _ -> served.add("second"));
    cluster.pass(NOTICE_MILLIS);
    cluster.resume();
    cluster.pass(NOTICE_MILLIS);
    require(served.equals(List.of("first")), "the element went to " + served);
  }

  private void send(String... keys) {
    cluster.send(multi(List.of(keys)), _ -> {});
  }

  private void expectCommitAfterReads(int reads) {
    cluster.pass(50);
    require(
        cluster.commits() == 1 && cluster.reads == reads,
        "%d commits after %d reads, instead of one after %d"
            .formatted(cluster.commits(), cluster.reads, reads));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("a silent group costs other commands little", otherwise);
    }
  }
}
