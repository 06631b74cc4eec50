package dev.flotilla.bench.growth;

import dev.flotilla.bench.report.GrowthTrial;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;
import java.util.Set;

/**
 * The benchmark part that measures how long a new cluster takes to approach the throughput of a
 * warm cluster. Because the machine's speed drifts, the warm cluster is measured again in each
 * round. The first round uses the warm cluster's own warm-up instead of starting a new cluster.
 *
 * @param run the shared context, whose {@code runner()} schedules the trials (measured runs), and
 *     whose {@code formLoad} posts HTTP forms to a cluster's balancer
 */
record WarmUpTimePart(GrowthRun run) {
  private static final double GOAL_FRACTION = 0.9;

  void measure() throws IOException, InterruptedException {
    Deployment warm = run.testbed().get(Kind.FLOTILLA);
    WarmUpCurve first = run.warmUp(warm);
    run.runner()
        .runRounds(
            run.timing().rounds,
            round -> {
              // Measure for twice the usual time, because the result is sensitive to this rate.
              double warmRate =
                  run.runTrial(
                          GrowthTrial.WARM,
                          round,
                          warm,
                          seconds -> run.formLoad(warm).writes(2 * seconds))
                      .perSecond();
              WarmUpCurve curve = round == 1 ? first : measureNewCluster(GOAL_FRACTION * warmRate);
              // Stores how long the new cluster took to reach the goal, and its mean throughput
              // until then.
              run.add(GrowthTrial.NEW, round, curve.summarizeUntil(GOAL_FRACTION * warmRate));
            });
  }

  /**
   * Measures a new cluster's throughput over time, while the benchmark's other servers, such as the
   * warm cluster, are suspended.
   */
  private WarmUpCurve measureNewCluster(double goal) throws IOException, InterruptedException {
    Deployment cluster = run.testbed().startFlotilla("--groups=1");
    WarmUpCurve curve =
        run.runner()
            .runIsolated(
                cluster.pids(),
                () ->
                    WarmUpCurve.measure(run.formLoad(cluster)::writes, run.timing().warmup, goal));
    run.testbed().log.print("a new cluster, a second: %s", curve.rates());
    run.testbed().discardAllExcept(Set.of(Kind.FLOTILLA));
    return curve;
  }
}
