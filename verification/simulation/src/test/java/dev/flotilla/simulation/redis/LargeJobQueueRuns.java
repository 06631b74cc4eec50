package dev.flotilla.simulation.redis;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Scripted runs in which large jobs for a dead group arrive before one for a healthy group. */
public final class LargeJobQueueRuns {
  private static final int HEALTHY_GROUP = 1;
  private static final int DEAD_GROUP = 2;

  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 2);
  private boolean hasHealthyJobStarted;
  private int replies;

  private LargeJobQueueRuns() {
    cluster.onCommand =
        (command, group) -> {
          if (command.hasLargeStep()) {
            cluster.pausedGroup = DEAD_GROUP;
            hasHealthyJobStarted |= group == HEALTHY_GROUP;
          }
        };
  }

  /** Throws a {@link Violation} if a rule is broken. */
  public static void checkEachRule() {
    new LargeJobQueueRuns().jobsForADeadGroupDelayNobody();
    new LargeJobQueueRuns().aGroupThatDiesDuringAJobCostsOneTimeout();
    new LargeJobQueueRuns().aGroupThatDiesDuringAJobDelaysOthersOnlyUntilItIsNoticed();
    new LargeJobQueueRuns().jobsOfGroupsThatAnswerRunOneAtATime();
  }

  private void jobsForADeadGroupDelayNobody() {
    cluster.pausedGroup = DEAD_GROUP;
    expectHealthyJobToStartWithin(/* millis= */ 100);
  }

  private void aGroupThatDiesDuringAJobCostsOneTimeout() {
    sendLargeJob(DEAD_GROUP);
    cluster.pass(25_000);
    require(replies == 1, "a job has waited for a second timeout");
  }

  private void aGroupThatDiesDuringAJobDelaysOthersOnlyUntilItIsNoticed() {
    // Both jobs send their probes before the first gets its answer and starts.
    cluster.latencyMillis = 20;
    expectHealthyJobToStartWithin(/* millis= */ 1_000);
  }

  private void jobsOfGroupsThatAnswerRunOneAtATime() {
    boolean[] hasSecondJobStarted = {false};
    cluster.latencyMillis = 200;
    cluster.onCommand =
        (command, group) -> hasSecondJobStarted[0] |= command.hasLargeStep() && group == DEAD_GROUP;
    sendLargeJob(HEALTHY_GROUP);
    cluster.pass(10);
    sendLargeJob(DEAD_GROUP);
    cluster.base.runUntil("the first job has ended", () -> replies > 0);
    require(!hasSecondJobStarted[0], "two jobs have run together");
  }

  private void expectHealthyJobToStartWithin(long millis) {
    sendLargeJob(DEAD_GROUP);
    sendLargeJob(DEAD_GROUP);
    cluster.pass(100);
    sendLargeJob(HEALTHY_GROUP);
    long endNanos = cluster.now() + millis * PausableCluster.MILLI;
    cluster.base.runUntil(
        "the job starts or is late", () -> hasHealthyJobStarted || cluster.now() > endNanos);
    require(hasHealthyJobStarted, "a large job has waited for " + millis + " ms");
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation("a paused group delays no others", otherwise);
    }
  }

  private void sendLargeJob(int group) {
    String line =
        Stream.generate(() -> cluster.keyIn(group))
            .limit(TxnLimits.MAX_OPS + 1)
            .collect(Collectors.joining(" ", "DEL ", ""));
    cluster.base.port.connectLongLived(false).send(List.of(line), 1, 0, _ -> replies++);
  }
}
