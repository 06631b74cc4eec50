package dev.flotilla.simulation.redis;

import static dev.flotilla.simulation.redis.PausableCluster.multi;

import dev.flotilla.simulation.world.Violation;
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
          SilentGroupRuns::aBatchThatHoldsUpNobodyIsNotInterrupted);

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 3);

  private SilentGroupRuns() {
    // Two MULTIs with a common key start the roll calls, which then get no response.
    String hotKey = cluster.keyIn(1);
    IntStream.range(0, 2).forEach(_ -> send(hotKey, cluster.keyIn(SILENT_GROUP)));
    var _ = cluster.awaitCommits();
    cluster.pausesOnlyRollCalls = true;
    cluster.pausedGroup = SILENT_GROUP;
    cluster.reads = 0;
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
    cluster.pass(NOTICE_MILLIS);
    send(cluster.keyIn(1), cluster.keyIn(SILENT_GROUP));
    expectCommitAfterReads(1);
  }

  private void aGroupThatAnswersAgainCostsNoRead() {
    cluster.pass(NOTICE_MILLIS);
    cluster.resume();
    cluster.pass(NOTICE_MILLIS);
    cluster.pausedGroup = SILENT_GROUP; // otherwise the cache would serve a read, uncounted
    send(cluster.keyIn(1), cluster.keyIn(SILENT_GROUP));
    expectCommitAfterReads(0);
  }

  private void aBatchWithoutOtherGroupsDoesNotWait() {
    cluster.pass(NOTICE_MILLIS);
    send(cluster.keyIn(SILENT_GROUP), cluster.keyIn(SILENT_GROUP));
    expectCommitAfterReads(0);
  }

  private void aLongPipelineDoesNotWait() {
    cluster.pass(NOTICE_MILLIS);
    cluster.send(
        IntStream.range(0, 64).mapToObj(i -> "SET " + cluster.keyIn(1 + i % 3) + " 0").toList(),
        _ -> {});
    expectCommitAfterReads(0);
  }

  private void aBatchThatHoldsUpNobodyIsNotInterrupted() {
    cluster.latencyMillis = NOTICE_MILLIS;
    send(cluster.keyIn(SILENT_GROUP), cluster.keyIn(3));
    cluster.pass(10);
    cluster.latencyMillis = 0;
    cluster.pass(NOTICE_MILLIS);
    expectCommitAfterReads(0);
  }

  private void send(String... keys) {
    cluster.send(multi(List.of(keys)), _ -> {});
  }

  private void expectCommitAfterReads(int reads) {
    cluster.pass(50);
    if (cluster.commits() != 1 || cluster.reads != reads) {
      throw new Violation(
          "a silent group costs other commands little",
          "%d commits after %d reads, instead of one after %d"
              .formatted(cluster.commits(), cluster.reads, reads));
    }
  }
}
