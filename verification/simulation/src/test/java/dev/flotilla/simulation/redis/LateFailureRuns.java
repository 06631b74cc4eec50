package dev.flotilla.simulation.redis;

import java.util.List;

/**
 * Runs in which a request fails after load has used up its command's timeout. The {@link
 * PausableCluster} reports a violation if the command gets an error.
 */
public final class LateFailureRuns {
  private final PausableCluster cluster =
      new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 2);

  private LateFailureRuns() {}

  public static void checkEachRule() {
    new LateFailureRuns().aReadTimesOutWhileItsGroupAnswersOthers();
    new LateFailureRuns().aSlowReadFollowsALongWaitForAWorker();
  }

  private void aReadTimesOutWhileItsGroupAnswersOthers() {
    cluster.latencyMillis = 5_000;
    cluster.send(List.of("INCR " + cluster.keyIn(1)), _ -> {});
    cluster.pass(2_700);
    cluster.latencyMillis = 0;
    cluster.send(List.of("SET " + cluster.keyIn(1) + " 0"), _ -> {});
    var _ = cluster.awaitCommits();
  }

  private void aSlowReadFollowsALongWaitForAWorker() {
    cluster.base.port.workerQueueNanos = 4_000 * PausableCluster.MILLI;
    cluster.send(List.of("EVAL redis.call('INCR',ARGV[1]) 0 " + cluster.keyIn(1)), _ -> {});
    cluster.pass(3_900);
    cluster.base.port.workerQueueNanos = 0;
    cluster.latencyMillis = 1_300;
    var _ = cluster.awaitCommits();
  }
}
